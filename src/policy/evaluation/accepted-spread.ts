import type { BalancePolicySpec } from '../../api/generated/balance-policy.ts';
import { visibleTaskBlock } from '../../balancing/constraints/guest-block.ts';
import { TARGET_UPTIME_SECONDS } from '../../balancing/constraints/target-block.ts';
import { type Cluster, onlineNodes } from '../../balancing/model/cluster.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import type { UnavailableTarget } from '../../migrations/record/emptied-nodes.ts';
import { digestOf, placementDigest, specDigest } from '../spec-digest.ts';

/** Remembers that a search has found nothing for a harmless CPU spread, so that it is not repeated at every interval. */

/** After this time the search runs again, because a guest may by then return to a node that it has left. */
const MAX_AGE_MS = 3_600_000;

export interface SpreadCache {
  acceptedSpread?:
    | { readonly subjectDigest: string; readonly spread: number; readonly monotonicTime: number }
    | undefined;
}

/** What a search was made for, and when. */
export interface SearchSubject {
  readonly spec: BalancePolicySpec;
  readonly cluster: Cluster;
  readonly unavailableTargets?: readonly UnavailableTarget[];
  readonly monotonicTime: number;
}

/** Returns the spread that was accepted recently, for the same spec, placement and transient obstacles. */
export function recallSpread({ acceptedSpread }: SpreadCache, subject: SearchSubject): number | undefined {
  if (acceptedSpread === undefined || subject.monotonicTime - acceptedSpread.monotonicTime >= MAX_AGE_MS)
    return undefined;
  return acceptedSpread.subjectDigest === digestOfSubject(subject) ? acceptedSpread.spread : undefined;
}

/** Notes the result of a plan. A plan that has only reused the earlier result does not renew it. */
export function rememberSpread(
  cache: SpreadCache,
  subject: SearchSubject,
  { plan, coolingUntil, awaitedBackup }: LivePlan,
): void {
  if (plan.cpuSearch === 'Reused' || awaitedBackup) return;
  const spread = plan.imbalance.value;
  const isAccepted = plan.cpuSearch === 'Fruitless' && coolingUntil === undefined && spread !== undefined;
  cache.acceptedSpread = isAccepted
    ? { subjectDigest: digestOfSubject(subject), spread, monotonicTime: subject.monotonicTime }
    : undefined;
}

/** Returns a digest of the spec, the placement and the transient obstacles. */
export function digestOfSubject({ spec, cluster, unavailableTargets = [] }: SearchSubject): string {
  const unavailableNodes = unavailableTargets.map(({ node }) => node).sort();
  return `${specDigest(spec)} ${placementDigest(cluster)} ${obstacleDigest(cluster)} ${unavailableNodes.join()}`;
}

/** Returns a digest of the guests that a lock or a task keeps in place, and of the nodes that have just booted. */
function obstacleDigest(cluster: Cluster): string {
  const heldGuests = cluster.guests.filter((guest) => guest.lock ?? visibleTaskBlock(guest));
  const freshNodes = onlineNodes(cluster).filter(
    ({ uptimeSeconds }) => uptimeSeconds < TARGET_UPTIME_SECONDS,
  );
  return digestOf([heldGuests.map(({ vmid }) => vmid).sort(), freshNodes.map(({ name }) => name).sort()]);
}
