import { POLICY_LABEL } from '../../../api/resource.ts';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import { ApiError } from '../../../kubernetes/client/api-error.ts';
import type { KubernetesObject, NamespacedName } from '../../../kubernetes/client/kubernetes-object.ts';
import type { ResourceKind } from '../../../kubernetes/client/resource-kind.ts';
import { listAll } from '../../../kubernetes/runtime/reflector.ts';
import { invalidInput } from '../../../lib/errors.ts';
import {
  BALANCE_POLICIES,
  GUEST_REPORTS,
  type StoredPolicy,
  type StoredReport,
} from '../../../resources/kinds.ts';
import { policyLabel } from '../../../resources/report-names.ts';
import { explainAuthError } from './auth-errors.ts';
import type { CommandClient } from './kubernetes-options.ts';

/** Access to the objects of one kind. Every method throws `Forbidden` if the user lacks the permission. */
export interface ObjectClient<T> {
  list(): Promise<readonly T[]>;
  /** Applies a JSON merge patch. */
  change(object: T, patch: object): Promise<T>;
  /** Like `change`, but leaves the spec's fields without an owner, so that any tool can set them again. */
  override(object: T, patch: object): Promise<T>;
}

/** Creates a client for one kind in one namespace, or in all if `namespace` is undefined. */
export function createObjectClient<T extends KubernetesObject>(
  client: CommandClient,
  kind: ResourceKind,
  namespace: string | undefined,
): ObjectClient<T> {
  const { signal } = new AbortController();
  const scope = namespace === undefined ? {} : { namespace };
  const change = ({ metadata }: T, patch: object) =>
    withAuthErrors(client.patch<T>(kind, metadata, patch, signal));
  return {
    list: async () => (await withAuthErrors(listAll<T>(client, kind, scope, signal))).items,
    change,
    async override(object, patch) {
      const changed = await change(object, patch);
      // If the command kept its ownership, a Helm 4 upgrade that sets such a field would fail with a
      // conflict. Errors are ignored, because the patch has already succeeded.
      await client.disown(kind, changed.metadata, signal).catch(() => undefined);
      return changed;
    },
  };
}

async function withAuthErrors<T>(response: Promise<T>): Promise<T> {
  try {
    return await response;
  } catch (error) {
    throw explainAuthError(error);
  }
}

/** The BalancePolicies that the command line selects. */
export interface Policies extends ObjectClient<StoredPolicy> {
  /**
   * Returns the selected policies.
   * @throws OperatorError `InvalidInput` if there are none
   */
  all(): Promise<readonly StoredPolicy[]>;
  /**
   * Returns the selected policy.
   * @throws OperatorError `InvalidInput` unless there is exactly one
   */
  one(): Promise<StoredPolicy>;
}

/** Selects policies by namespace and name. An omitted argument matches everything. */
export function createPolicies(client: CommandClient, namespace?: string, name?: string): Policies {
  const objects = createObjectClient<StoredPolicy>(client, BALANCE_POLICIES, namespace);
  const place = namespace === undefined ? 'any namespace' : `namespace '${namespace}'`;

  async function all(): Promise<readonly StoredPolicy[]> {
    const policies = await objects.list();
    const named = name === undefined ? policies : policies.filter(({ metadata }) => metadata.name === name);
    if (named.length > 0) return named;
    if (policies.length > 0) {
      throw invalidInput(`there is no BalancePolicy '${name}' in ${place}, only ${namesOf(policies)}.`);
    }
    const advice = namespace === undefined ? '' : ': choose another with --namespace, or --all-namespaces';
    throw invalidInput(`there is no BalancePolicy in ${place}${advice}.`);
  }

  return {
    ...objects,
    all,
    async one() {
      const policies = await all();
      const [policy] = policies;
      if (policy && policies.length === 1) return policy;
      throw invalidInput(
        name === undefined
          ? `there are several BalancePolicies in ${place}: name one of ${namesOf(policies)}.`
          : `several namespaces have a BalancePolicy '${name}': choose one with --namespace.`,
      );
    },
  };
}

function namesOf(policies: readonly StoredPolicy[]): string {
  return [...new Set(policies.map(({ metadata }) => metadata.name))].join(', ');
}

/**
 * Lists a policy's GuestReports, which explain why each guest stays on its node. Returns an empty list if the
 * operator, the CRDs or the RBAC roles are from a release without GuestReports.
 */
export async function listGuestReports(
  client: Pick<ApiClient, 'list'>,
  { namespace, name }: NamespacedName,
  signal: AbortSignal,
): Promise<readonly StoredReport[]> {
  const labelSelector = `${POLICY_LABEL}=${policyLabel(name)}`;
  try {
    return (await client.list<StoredReport>(GUEST_REPORTS, { namespace, labelSelector }, signal)).items;
  } catch (error) {
    if (error instanceof ApiError && (error.status === 403 || error.status === 404)) return [];
    throw explainAuthError(error);
  }
}
