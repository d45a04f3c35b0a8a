import type { PlanStatus } from '../../../src/api/generated/balance-policy.ts';
import type { Cluster } from '../../../src/balancing/model/cluster.ts';
import { type Review, reviewPlan } from '../../../src/policy/evaluation/review-plan.ts';
import { presentBasis } from '../../../src/policy/evaluation/waiting-plan.ts';
import { steadyNodes } from '../balancing/steady-nodes.ts';
import { livePlan, PLAN_TIME, storedPlan, vmsOn } from './waiting-plans.ts';

/** The clusters and circumstances with which the tests review a waiting plan. */

export const MINUTE_MS = 60_000;
export const OTHERS = [...vmsOn(2, 8, 1), ...vmsOn(3, 8, 1)];
export const UNEVEN = steadyNodes([...vmsOn(1, 8, 10), ...OTHERS]);
export const FULL = steadyNodes([...vmsOn(1, 10, 9.5), ...OTHERS]);
export const OVERLOADED = steadyNodes([...vmsOn(1, 8, 1, 4), ...OTHERS]);
export const EVEN = steadyNodes([...vmsOn(1, 8, 1), ...OTHERS]);
export const APPROVED = {
  isCommitted: true,
  isWindowClosed: true,
  own: { approvedUntil: '2026-01-02T00:00:00Z' },
};
export const KEPT = { isCommitted: true, isWindowClosed: true, own: { keptUntil: '2026-01-02T00:00:00Z' } };
export const shortFor = (node: string, minutes: number, saturatedMinutes = minutes) => ({
  cpuShortages: new Map([
    [node, { lastedMs: minutes * MINUTE_MS, saturatedMs: saturatedMinutes * MINUTE_MS }],
  ]),
});

interface Circumstances extends Partial<Review> {
  readonly spec?: object;
  /** Changes to the stored plan. */
  readonly own?: Partial<PlanStatus>;
}

/** Reviews the plan for one cluster an hour later on another. Returns the cause, the minutes of grace and the reason. */
export function verdict(before: Cluster, after: Cluster, { spec, own, ...more }: Circumstances = {}): string {
  const stored = { ...storedPlan(livePlan(before, spec)), ...own };
  const live = livePlan(after, spec);
  const { cpuShortages = new Map() } = more;
  const objection = reviewPlan({
    recentMoves: [],
    storedPlan: stored,
    basis: presentBasis(stored, live, cpuShortages),
    livePlan: live,
    recentLoads: [],
    cpuShortages,
    isCommitted: false,
    isNewlyApproved: false,
    lastEvaluationTime: PLAN_TIME + 55 * MINUTE_MS,
    isMaintaining: false,
    isWindowClosed: false,
    isEarlyInWindow: false,
    now: PLAN_TIME + 60 * MINUTE_MS,
    ...more,
  });
  return objection ? `${objection.cause} ${objection.graceMs / MINUTE_MS}: ${objection.reason}` : 'waits on';
}
