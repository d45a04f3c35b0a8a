import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import { LEASE_KIND, type Lease } from '../../../kubernetes/leader/lease.ts';
import { isOperatorError } from '../../../lib/errors.ts';
import type { OperatorLease } from '../../../presentation/cluster-facts.ts';

/**
 * The name fragment that identifies the operator's Lease, which has no labels. The default name contains it,
 * with or without the chart.
 */
const LEASE_NAME = 'pve-cslb';
/** The grace period after a Lease expires. It allows for a restart and for clock skew. */
const GRACE_MS = 90_000;
const LIST_OPTIONS = { fieldSelector: 'metadata.namespace!=kube-node-lease', limit: 500 } as const;

/**
 * Checks the operator's leader election Lease. Returns undefined if the user may not list Leases, if there is
 * none, or if the Leases of several operators disagree.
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
  if (list === undefined || list.continue !== undefined) return undefined;
  const leases = list.items.filter(
    ({ metadata, spec }) => metadata.name.includes(LEASE_NAME) && spec?.renewTime,
  );
  if (leases.length === 0) return undefined;
  const expired = leases.flatMap(({ spec: { renewTime = '', leaseDurationSeconds = 0 } = {} }) =>
    now - Date.parse(renewTime) > leaseDurationSeconds * 1_000 + GRACE_MS ? [renewTime] : [],
  );
  const renewTime = expired.toSorted().at(-1);
  if (renewTime === undefined) return { kind: 'Live' };
  return expired.length === leases.length ? { kind: 'Expired', renewTime } : undefined;
}
