import { ApiError } from '../../../kubernetes/client/api-error.ts';
import { OperatorError } from '../../../lib/errors.ts';

/** Matches an RBAC denial, such as `… cannot patch resource "balancepolicies" in API group "pve-cslb.io"`. */
const RBAC_DENIAL = / cannot ([a-z]{1,20}) resource "([a-z]{1,40})/;
const KINDS: Readonly<Record<string, string>> = {
  balancepolicies: 'BalancePolicies',
  guestreports: 'GuestReports',
  nodemaintenances: 'NodeMaintenances',
};
const NAMESPACE = / in the namespace "([a-z0-9-]{1,63})"/;

/**
 * Turns a 401 or 403 response into an error that tells the user what to do. Returns other errors unchanged.
 */
export function explainAuthError(error: unknown): unknown {
  if (!(error instanceof ApiError)) return error;
  const forbidden = (message: string) => new OperatorError('Forbidden', message, { cause: error });
  if (error.status === 401) {
    return forbidden('Kubernetes does not accept your login: log in again, or choose another --context.');
  }
  if (error.status !== 403) return error;
  const [rbacMatch, verb, resource = ''] = RBAC_DENIAL.exec(error.serverMessage) ?? [];
  const namespace = NAMESPACE.exec(error.serverMessage)?.[1];
  if (rbacMatch === undefined) {
    // If a ValidatingAdmissionPolicy denied the request, drop the prefix that names the policy and its
    // binding.
    return forbidden(error.serverMessage.split(' denied request: ').at(-1) ?? error.serverMessage);
  }
  return forbidden(describeMissingPermission(verb, resource, namespace));
}

/**
 * Describes a missing RBAC permission.
 * @param verb The RBAC verb, such as `list` or `patch`.
 */
export function describeMissingPermission(
  verb: string | undefined,
  resource: string,
  namespace: string | undefined,
): string {
  const [what, role] = verb === 'list' ? ['look at', 'view'] : ['change', 'edit'];
  const place = namespace === undefined ? 'all namespaces' : `namespace '${namespace}'`;
  return `You may not ${what} the ${KINDS[resource] ?? resource} of ${place}: for that you need the role ${role} there.`;
}
