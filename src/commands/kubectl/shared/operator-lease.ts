import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import { LEASE_KIND, type Lease } from '../../../kubernetes/leader/lease.ts';
import { isOperatorError } from '../../../lib/errors.ts';
import type { OperatorLease } from '../../../presentation/cluster-facts.ts';

/**
 * The operator's Lease has no labels, so it is recognised by this substring of its name. Both the operator's
 * and the Helm chart's default Lease names contain the substring.
 */
const LEASE_NAME = 'pve-cslb';
/**
 * The grace period before an expired Lease is reported. It allows for an operator restart and for clock skew.
 */
const GRACE_MS = 90_000;
const LIST_OPTIONS = { fieldSelector: 'metadata.namespace!=kube-node-lease', limit: 500 } as const;

/**
 * Returns whether the operator's leader election Lease is live or expired. The state is unknown if Leases
 * cannot be listed, or if several match and only some have expired. Returns undefined if no Lease matches.
 */
export async function readOperatorLease(
  client: Pick<ApiClient, 'list'>,
  now: number,
  signal: AbortSignal,
): Promise<OperatorLease | undefined> {
  const list = await client.list<Lease>(LEASE_KIND, LIST_OPTIONS, signal).catch((error: unknown) => {
    if (!isOperatorError(error)) throw error;
    return undefined;
  });
  if (list === undefined || list.continue !== undefined) return { kind: 'Unknown' };
  const leases = list.items.filter(
    ({ metadata, spec }) => metadata.name.includes(LEASE_NAME) && spec?.renewTime,
  );
  if (leases.length === 0) return undefined;
  const expired = leases.flatMap(({ spec: { renewTime = '', leaseDurationSeconds = 0 } = {} }) =>
    now - Date.parse(renewTime) > leaseDurationSeconds * 1_000 + GRACE_MS ? [renewTime] : [],
  );
  const renewTime = expired.toSorted().at(-1);
  if (renewTime === undefined) return { kind: 'Live' };
  return expired.length === leases.length ? { kind: 'Expired', renewTime } : { kind: 'Unknown' };
}
