import { withConditions } from '../../api/condition-updates.ts';
import type { BalancePolicyStatus, PlanStatus } from '../../api/generated/balance-policy.ts';
import { POLICY_LIMITS } from '../../api/generated/status-limits.ts';
import { assessMovability } from '../../balancing/diagnostics/movability.ts';
import { PERMISSIONS } from '../../balancing/model/permissions.ts';
import type { Plan, PlannedMigration } from '../../balancing/model/plan.ts';
import { present } from '../../lib/text/listing.ts';
import { shorten } from '../../lib/text/shortened-text.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { displacedCondition, outlivingEntries } from '../../migrations/record/displaced.ts';
import { describeFailingTargets } from '../../migrations/record/failing-targets.ts';
import { describePossiblyHarmed } from '../../migrations/record/harm-messages.ts';
import { abandonedGuests, describeMovedBack } from '../../migrations/record/moved-back.ts';
import type { Policy } from '../policy.ts';
import { specDuration } from '../settings.ts';
import type { Activity } from '../status/activity.ts';
import { describeDailyLimit } from '../status/daily-limit-notes.ts';
import { drainedCondition } from '../status/drained-condition.ts';
import { describeExchanges } from '../status/exchange-notes.ts';
import { appendLoadSample } from '../status/load-series.ts';
import { nodeLossCondition } from '../status/node-loss-condition.ts';
import {
  describeUnmatchedExclusions,
  describeViolations,
  ruleConflictIn,
} from '../status/placement-messages.ts';
import {
  awaitsCpuHistory,
  dataProblem,
  evaluatedConditions,
  evaluationSummary,
  summarize,
} from '../status/policy-conditions.ts';
import type { Assessment } from './assess-policy.ts';
import type { EvaluationContext } from './evaluation-context.ts';
import type { Proposal } from './propose.ts';

type Evaluation = NonNullable<BalancePolicyStatus['evaluation']>;

/** What an evaluation or a refresh has found, and what the policy does about it. */
export interface Findings extends Assessment {
  readonly proposal: Proposal;
  readonly evaluation: Evaluation;
  readonly activity: Activity;
}

/** Whether the proposed plan starts now. */
export function startsRun({ activity, proposal }: Findings): boolean {
  return activity.kind === 'Acting' && proposal.migrations.length > 0;
}

/** Builds `status.evaluation`. Later reconciles read this field, so that they need not parse conditions. */
export function evaluationOf(found: Plan, before: Evaluation | undefined, now: number): Evaluation {
  const ruleConflict = ruleConflictIn(found);
  const violations = describeViolations(found);
  const { impasse } = found;
  const findings = {
    ...(ruleConflict && { ruleConflict }),
    ...(found.advice?.fault && { strategyFault: found.advice.fault }),
    ...(impasse &&
      !impasse.isUntried && {
        helpfulPermissions: (impasse.permissions ?? []).map((each) => PERMISSIONS[each].storedAs),
      }),
    ...(violations && { violations: shorten(violations, POLICY_LIMITS['evaluation.violations']) }),
  };
  const result = awaitsCpuHistory(found) ? 'Undecided' : found.result.kind;
  if (result === 'Undecided' || result === 'Balanced') return { result, ...findings };
  // Cap `imbalancedSince` at the current time, in case the clock was set back.
  const since = Math.min(now, Date.parse(before?.imbalancedSince ?? '') || now);
  return { result, imbalancedSince: formatTime(since), ...findings };
}

/** Returns the status with the loads, the conditions and the plan. It changes nothing that schedules a run. */
export function withFindings(
  { plan: _, imbalance: __, ...status }: BalancePolicyStatus,
  findings: Findings,
  { record, host, others, watch }: EvaluationContext,
  now: number,
): BalancePolicyStatus {
  const { proposal, live, activity, evaluation, seesAllGuests } = findings;
  const { cluster, settings } = live;
  const { spec, generation } = record.policy;
  const acts = startsRun(findings);
  const messageParts = {
    warnings: [
      ...(host?.warnings() ?? []),
      ...describeExchanges({
        live,
        status: { ...status, failingTargets: findings.failingTargets },
        others: others(),
        proxmoxTime: findings.inventory.proxmoxTime,
        retryCommand: host?.retryCommand,
      }),
    ],
    notes: [
      ...describeDailyLimit({ spec, status, plan: live.plan, activity }, now),
      ...present([
        describePossiblyHarmed(watch.lists().possiblyHarmedGuests ?? [], {
          isPaused: activity.kind === 'Watching',
        }),
      ]),
      ...describeFailingTargets({
        nodes: cluster.nodes.filter(({ name }) => name !== live.plan.impasse?.closedNode),
      }),
      ...describeMovedBack(abandonedGuests(findings.before.movedBack ?? [])),
      ...(host?.notes(live) ?? []),
    ],
    terms: settings.terms,
    printedSeparately: host ? [] : (['unmatchedExclusions'] as const),
  };
  const drained = drainedCondition({ spec, cluster, seesAllGuests, plan: proposal.latestPlan, activity });
  const conditions = [
    ...evaluatedConditions(proposal.latestPlan, activity, dataProblem(cluster), messageParts),
    drained,
    nodeLossCondition(spec, live.plan.nodeLoss),
    // A drain ends by deletion, which must not silence the harm that it leaves.
    displacedCondition(
      outlivingEntries(status, others().maintenanceUids),
      cluster,
      (status.displaced?.length ?? 0) >= POLICY_LIMITS.displaced,
    ),
  ];
  const unmatchedExclusions = describeUnmatchedExclusions(live.plan, settings.terms);
  // A run replaces `Ready` at once, which would outdate the summary.
  const summary = acts ? undefined : evaluationSummary(proposal.latestPlan, activity, messageParts);
  return {
    ...status,
    conditions: withConditions(status.conditions, conditions, generation, now),
    lastEvaluationTime: formatTime(now),
    evaluation: {
      ...evaluation,
      ...(summary && { summary }),
      ...(unmatchedExclusions && { unmatchedExclusions }),
      ...(drained.status === 'False' && {
        notDrained: shorten(drained.message, POLICY_LIMITS['evaluation.violations']),
      }),
    },
    activity: acts ? 'Migrating' : storedActivity(activity),
    ...proposal.statusFields,
    // Only the operator's views read these fields, so omit them from the state file of `cslb balance`.
    ...(host && {
      loadSeries: nextLoadSeries(record.policy, live.plan, now),
      movability: assessMovability(cluster, settings),
    }),
  };
}

function storedActivity({ kind }: Activity): string {
  return kind === 'Acting' || kind === 'AwaitingEvaluation' ? 'Idle' : kind;
}

/** Publishes why each guest moves or stays, and reports what is new. Call it once the findings are stored. */
export function publishFindings(
  { record, announce, host }: EvaluationContext,
  { live, proposal, before }: Findings,
): void {
  const { latestPlan, id, migrations } = proposal;
  host?.reportGuests(live, { ...latestPlan, migrations });
  const { result, ruleConflict } = record.status.evaluation ?? {};
  // Until a plan is executed, every evaluation produces the same plan again. Report it only the first time.
  if (migrations.length > 0 && !isSamePlan(migrations, before.plan)) announce.planned(latestPlan, id);
  const isNew = result !== before.evaluation?.result;
  if (isNew && result === 'Balanced') announce.balanced(summarize(latestPlan));
  if (isNew && result === 'Exhausted') announce.exhausted(summarize(latestPlan));
  if (ruleConflict !== undefined && ruleConflict !== before.evaluation?.ruleConflict)
    announce.ruleConflict(ruleConflict);
}

function isSamePlan(migrations: readonly PlannedMigration[], before: PlanStatus | undefined): boolean {
  if (before?.migrationCount !== migrations.length) return false;
  return before.migrations.every(({ vmid, source, target }, index) => {
    const now = migrations[index];
    return now?.vmid === vmid && now.source === source && now.target === target;
  });
}

/** Returns `status.loadSeries` with the loads that the plan started from. */
export function nextLoadSeries({ spec, status }: Policy, { nodes }: Plan, now: number): readonly string[] {
  return appendLoadSample(status.loadSeries ?? [], {
    timeMs: now,
    nodes,
    drainNodes: spec.placement.drainNodes,
    intervalMs: specDuration(spec.interval, 'spec.interval'),
    migrated: status.totals?.succeeded ?? 0,
  });
}
