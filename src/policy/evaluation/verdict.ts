import type { BalancePolicyStatus } from '../../api/generated/balance-policy.ts';
import { describeEstimate, describeRemainingWork } from '../../balancing/model/forecast.ts';
import type { PlacementProblem, Plan, PlannedMigration } from '../../balancing/model/plan.ts';
import { lacksData } from '../../balancing/model/plan-result.ts';
import { present } from '../../lib/text/listing.ts';
import type { Policy } from '../policy.ts';
import type { Activity } from '../status/activity.ts';
import { describeDailyLimit } from '../status/daily-limit-notes.ts';
import type { Assessment } from './assess-policy.ts';
import { describeBackoff } from './backoff-note.ts';
import type { EvaluationContext } from './evaluation-context.ts';
import { describeWindowRelief, isBoundForWindow } from './kept-relief.ts';
import type { Proposal } from './propose.ts';
import { describeDip, describeHiddenRelief } from './waiting-plan.ts';

export type Evaluation = NonNullable<BalancePolicyStatus['evaluation']>;

/** What an evaluation or a refresh has found, and what the policy does about it. */
export interface Findings extends Assessment {
  readonly proposal: Proposal;
  readonly evaluation: Evaluation;
  readonly activity: Activity;
  /** The node on which a maintenance worked when the activity was decided. */
  readonly maintainedNode: string | undefined;
}

/** What the conditions and the Events say about the load. No decision depends on it. */
export interface LoadVerdict extends Pick<Findings, 'evaluation' | 'activity'> {
  readonly plan: Plan;
  /** The migrations that are announced. */
  readonly migrations: readonly PlannedMigration[];
  /** What a waiting relief is for. */
  readonly relief?: string | undefined;
  readonly backoff?: ReturnType<typeof describeBackoff>;
  readonly warnings: readonly string[];
  readonly notes: readonly string[];
}

/** Whether each kind of problem depends on the load. */
const IS_ABOUT_LOAD: Readonly<Record<PlacementProblem['kind'], boolean>> = {
  Conflict: false,
  NoGuests: false,
  Overfill: true,
  Overload: true,
  Unhonoured: false,
  Unmatched: false,
  Unreported: false,
  UnstatedCache: true,
};

/** Returns the verdict on the load, which is withheld while a maintenance works on a node. */
export function verdictOf(context: EvaluationContext, findings: Findings, now: number): LoadVerdict {
  const { livePlan, activity, evaluation, proposal, cpuShortages, maintainedNode } = findings;
  if (maintainedNode !== undefined) return withheldVerdict(findings, maintainedNode);
  const { policy } = context.record;
  const relief = describeRelief(policy, findings);
  return {
    plan: proposal.shownPlan,
    migrations: proposal.migrations,
    evaluation,
    activity,
    relief,
    backoff: describeBackoff(context, findings, activity, now),
    warnings: present([describeHiddenRelief(context, proposal, cpuShortages)]),
    notes: [
      ...describeWaitingPlan(proposal, relief),
      ...describeDailyLimit(
        { spec: policy.spec, status: findings.before, plan: livePlan.plan, activity },
        now,
      ),
    ],
  };
}

/**
 * Leaves out the result, the advice and the plan, because they describe a half-drained cluster
 * (docs/development/decisions/status.md#during-a-maintenance). Missing data and broken rules are still reported.
 */
function withheldVerdict(
  { proposal: { shownPlan }, evaluation, activity }: Findings,
  node: string,
): LoadVerdict {
  const { strategyFault: _, helpfulPermissions: __, ...baseEvaluation } = evaluation;
  const reason = `The load is not judged during the maintenance of ${node}`;
  const noResult = { kind: 'Undecided', reason, awaitsMaintenance: true } as const;
  return {
    plan: {
      ...shownPlan,
      result: lacksData(shownPlan.result) ? shownPlan.result : noResult,
      problems: shownPlan.problems.filter(({ kind }) => !IS_ABOUT_LOAD[kind]),
    },
    migrations: [],
    evaluation: { ...baseEvaluation, result: 'Undecided' },
    activity: activity.kind === 'OutsideWindow' ? { ...activity, request: undefined } : activity,
    warnings: [],
    notes: [],
  };
}

/** Says what a waiting relief is for, and for how long it lasts. */
function describeRelief(
  policy: Policy,
  { livePlan, activity, proposal, cpuShortages }: Findings,
): string | undefined {
  const { basis, statusFields } = proposal;
  const { plan } = statusFields;
  const awaitsWindow = plan !== undefined && (isBoundForWindow(plan) || activity.kind === 'OutsideWindow');
  const windowNote = awaitsWindow ? describeWindowRelief(policy, plan, basis, cpuShortages) : undefined;
  return windowNote ?? describeDip(basis, livePlan);
}

/** Says what holds up the proposed plan, what it is for, and whether another will follow. */
function describeWaitingPlan(
  { delay, approved, isKept, shownPlan }: Proposal,
  relief: string | undefined,
): readonly string[] {
  // The wait of an approved or kept plan names its delay.
  const isDelayed = delay !== undefined && !approved && !isKept;
  return present([
    isDelayed &&
      `The plan is on hold: ${delay.reason}. You can approve it now, but it will wait until that obstacle is gone.`,
    isDelayed && delay.advice,
    relief,
    describeEstimate(shownPlan),
    describeRemainingWork(shownPlan),
  ]);
}
