import type { BalancePolicySpec } from '../../api/generated/balance-policy.ts';
import type { Cluster } from '../../balancing/model/cluster.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import { placementDigest, specDigest } from '../spec-digest.ts';

/** Remembers that a search has found nothing for a harmless CPU spread, so that it is not repeated at every interval. */

/** After this time the search runs again, because a lock or the ban on a return may have ended. */
const MAX_AGE_MS = 3_600_000;

export interface SpreadCache {
  acceptedSpread?:
    | { readonly subject: string; readonly spread: number; readonly monotonicTime: number }
    | undefined;
}

interface Subject {
  readonly spec: BalancePolicySpec;
  readonly cluster: Cluster;
  readonly monotonicTime: number;
}

/** Returns the spread that was accepted recently, for the same spec and with each guest on the same node. */
export function recallSpread({ acceptedSpread }: SpreadCache, subject: Subject): number | undefined {
  if (acceptedSpread === undefined || subject.monotonicTime - acceptedSpread.monotonicTime >= MAX_AGE_MS)
    return undefined;
  return acceptedSpread.subject === digestOfSubject(subject) ? acceptedSpread.spread : undefined;
}

/** Notes the result of a plan. A plan that has only reused the earlier result does not renew it. */
export function rememberSpread(cache: SpreadCache, subject: Subject, { plan, coolingUntil }: LivePlan): void {
  if (plan.cpuSearch === 'Reused') return;
  const spread = plan.imbalance.value;
  const isFinal = plan.cpuSearch === 'Fruitless' && coolingUntil === undefined && spread !== undefined;
  cache.acceptedSpread = isFinal
    ? { subject: digestOfSubject(subject), spread, monotonicTime: subject.monotonicTime }
    : undefined;
}

function digestOfSubject({ spec, cluster }: Subject): string {
  return `${specDigest(spec)} ${placementDigest(cluster)}`;
}
