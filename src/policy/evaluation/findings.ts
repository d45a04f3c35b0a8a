import { isDeepStrictEqual } from 'node:util';
import { withConditions } from '../../api/condition-updates.ts';
import type { BalancePolicyStatus, PlanStatus } from '../../api/generated/balance-policy.ts';
import { POLICY_LIMITS } from '../../api/generated/status-limits.ts';
import { wholeJob } from '../../balancing/model/forecast.ts';
import { isHeldByBackup } from '../../balancing/model/guest-activity.ts';
import { PERMISSIONS } from '../../balancing/model/permissions.ts';
import type { Plan } from '../../balancing/model/plan.ts';
import { shorten } from '../../lib/text/shortened-text.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { displacedCondition, outlivingEntries } from '../../migrations/record/displaced.ts';
import { describeFailingTargets } from '../../migrations/record/failing-targets.ts';
import { describeMovedBack, guestsLeftAlone } from '../../migrations/record/moved-back.ts';
import { describePossiblyHarmed } from '../../migrations/watch/harm-messages.ts';
import type { PolicyUpdate } from '../policy.ts';
import type { Activity } from '../status/activity.ts';
import { dataProblem } from '../status/data-problem.ts';
import { drainedCondition } from '../status/drained-condition.ts';
import { evaluationSummary, evaluationWarnings, planRemarks } from '../status/evaluation-texts.ts';
import { describeExchanges } from '../status/exchange-notes.ts';
import { nodeLossCondition } from '../status/node-loss-condition.ts';
import { describeUnmatched, describeViolations, ruleConflictIn } from '../status/placement-messages.ts';
import { awaitsCpuHistory, evaluatedConditions, summarize } from '../status/policy-conditions.ts';
import { predatesSpec, strayApproval } from './approval.ts';
import type { EvaluationContext } from './evaluation-context.ts';
import type { Proposal } from './propose.ts';
import { type Evaluation, type Findings, type LoadVerdict, verdictOf } from './verdict.ts';
import { isSamePlan } from './waiting-plan.ts';

const MAX_FINDING_LENGTH = POLICY_LIMITS['evaluation.violations'];

/** Whether the proposed plan starts now. */
export function startsRun({ activity, proposal }: Findings): boolean {
  return activity.kind === 'Acting' && proposal.migrations.length > 0;
}

/** Builds `status.evaluation`. Later reconciles read this field, so that they need not parse conditions. */
export function evaluationOf(plan: Plan, lastEvaluation: Evaluation | undefined, now: number): Evaluation {
  const ruleConflict = ruleConflictIn(plan);
  const violations = describeViolations(plan);
  const { impasse } = plan;
  const details = {
    ...(ruleConflict && { ruleConflict }),
    ...(plan.advice?.fault && { strategyFault: plan.advice.fault }),
    ...(impasse &&
      !impasse.isUntried && {
        helpfulPermissions: (impasse.permissions ?? []).map((each) => PERMISSIONS[each].storedAs),
      }),
    ...(violations && { violations: shorten(violations, MAX_FINDING_LENGTH) }),
  };
  const result = awaitsCpuHistory(plan) ? 'Undecided' : plan.result.kind;
  if (plan.result.kind === 'Undecided' || plan.result.kind === 'Balanced') return { result, ...details };
  // Cap `imbalancedSince` at the current time, in case the clock was set back.
  const since = Math.min(now, Date.parse(lastEvaluation?.imbalancedSince ?? '') || now);
  return { result, imbalancedSince: formatTime(since), ...details };
}

/** Reports the findings in the conditions, `status.evaluation` and `status.activity`. */
export function reportFindings(context: EvaluationContext, findings: Findings, now: number): PolicyUpdate {
  const { proposal, livePlan, activity, seesAllGuests } = findings;
  const { cluster, settings } = livePlan;
  const { spec, generation } = context.record.policy;
  const isActing = startsRun(findings);
  const drained = drainedCondition({ spec, cluster, seesAllGuests, plan: proposal.shownPlan, activity });
  const verdict = verdictOf(context, findings, now);
  const unmatchedExclusions = describeUnmatched(livePlan.plan, settings.terms);
  return (status) => {
    const parts = messageParts(context, findings, verdict, status);
    // A user ends a drain by deleting its maintenance, so the policy goes on to report the guests that it has displaced.
    const displaced = outlivingEntries(status, context.others().maintenanceUids);
    const updates = [
      ...evaluatedConditions(
        verdict.plan,
        verdict.activity,
        dataProblem(cluster, livePlan.plan.skipped),
        parts,
      ),
      drained,
      nodeLossCondition(spec, livePlan.plan.nodeLoss, findings.maintainedNode),
      displacedCondition(
        displaced,
        cluster,
        (status.displaced?.length ?? 0) >= POLICY_LIMITS.displaced,
        settings,
      ),
    ];
    // A run replaces `Ready` at once, which would outdate the summary.
    const summary = isActing ? undefined : evaluationSummary(verdict.plan, verdict.activity, parts);
    const warnings = isActing ? [] : evaluationWarnings(verdict.plan, parts);
    const evaluation = {
      ...verdict.evaluation,
      ...(summary && { summary }),
      ...(!isActing &&
        verdict.migrations.length > 0 && { remarks: planRemarks(verdict.plan, verdict.activity, parts) }),
      ...(unmatchedExclusions && { unmatchedExclusions }),
      ...(warnings.length > 0 && { warnings }),
      ...(drained.status === 'False' && { notDrained: shorten(drained.message, MAX_FINDING_LENGTH) }),
    };
    const conditions = withConditions(status.conditions, updates, generation, now);
    return { ...status, conditions, evaluation, activity: isActing ? 'Migrating' : storedActivity(activity) };
  };
}

/** Returns the warnings and notes that `Ready` and the summary add to the result. */
function messageParts(
  { runner, others, guestWatch }: EvaluationContext,
  findings: Findings,
  { relief, backoff = {}, warnings, notes }: LoadVerdict,
  status: BalancePolicyStatus,
) {
  const { livePlan, activity, before, failingTargets, inventory, proposal } = findings;
  const exchanges = describeExchanges({
    livePlan: { ...livePlan, plan: proposal.shownPlan },
    status: { ...status, failingTargets },
    others: others(),
    proxmoxTime: inventory.proxmoxTime,
  });
  const { possiblyHarmedGuests = [] } = guestWatch.lists();
  const { failure, wayOut, coveredNodes = [proposal.shownPlan.impasse?.awaitedTarget] } = backoff;
  const nodes = livePlan.cluster.nodes.filter(({ name }) => !coveredNodes.includes(name));
  return {
    relief,
    failure,
    wayOut,
    warnings: [...runner.warnings(), ...exchanges, ...warnings],
    notes,
    possibleHarm: describePossiblyHarmed(
      possiblyHarmedGuests,
      activity.kind === 'Watching' ? 'Omitted' : 'GoesOn',
    ),
    clusterWarnings: [
      ...describeFailingTargets({ nodes }, findings.unavailableTargets),
      ...describeMovedBack(guestsLeftAlone(before.movedBack ?? [])),
      ...runner.notes({ ...livePlan, plan: proposal.shownPlan }),
    ],
    terms: livePlan.settings.terms,
    printedSeparately: runner.kind === 'Operator' ? [] : (['unmatchedExclusions'] as const),
  };
}

function storedActivity({ kind }: Activity): string {
  return kind === 'Acting' || kind === 'AwaitingEvaluation' ? 'Idle' : kind;
}

/** Publishes why each guest moves or stays, and reports what is new. Call it once the findings are stored. */
export function publishFindings(context: EvaluationContext, findings: Findings, now: number): void {
  const { livePlan, proposal, before, inventory } = findings;
  const decisions = wholeJob({ ...proposal.shownPlan, migrations: proposal.migrations });
  context.runner.reportGuests(livePlan, decisions, inventory.proxmoxTime);
  announceUnmatchedExclusions(context, findings);
  announceDiscardedApproval(context, findings);
  announceDiscardedRelief(context, before.plan, proposal);
  announceNewPlan(context, findings, verdictOf(context, findings, now));
  announceNewResult(context, findings);
  announceNewRuleConflict(context, findings);
}

/** Reports once that a user has approved another plan than the proposed plan. */
function announceDiscardedApproval(
  { record, announce, scratch }: EvaluationContext,
  { proposal, before }: Findings,
): void {
  const discardedId = strayApproval(record.policy);
  const isNew = discardedId !== undefined && discardedId !== scratch.discardedApproval;
  const { whyReplaced = 'that plan has expired or was replaced' } = proposal;
  if (isNew)
    announce.approvalDiscarded(discardedId, discardedId === before.plan?.id ? whyReplaced : undefined);
  scratch.discardedApproval = discardedId;
}

/**
 * Reports a plan only the first time, because every evaluation makes it again until it is executed. Each run of a
 * command also shows the plan that an earlier run has kept for a window. A plan that was stored without a result, as
 * during a maintenance, counts as new once there is one.
 */
function announceNewPlan(
  { announce, runner }: EvaluationContext,
  { proposal, before }: Findings,
  { plan, migrations, evaluation }: LoadVerdict,
): void {
  if (migrations.length === 0) return;
  const isKeptByEarlierRun = runner.kind === 'Command' && before.plan?.keptUntil !== undefined;
  const isNewlyDecided = before.evaluation?.result === 'Undecided' && evaluation.result !== 'Undecided';
  if (isKeptByEarlierRun || isNewlyDecided || !isSamePlan(migrations, before.plan))
    announce.planned(plan, proposal.id);
}

/** Reports that the cluster has become balanced, or the strategy exhausted. That warning waits while its cause may pass. */
function announceNewResult(context: EvaluationContext, findings: Findings): void {
  const { record, announce, scratch } = context;
  const { livePlan, proposal, before } = findings;
  const result = record.status.evaluation?.result;
  const isNew = result !== before.evaluation?.result;
  const isBalanced = result === 'Balanced' && dataProblem(livePlan.cluster) === undefined;
  if (isNew && isBalanced) announce.balanced(summarize(proposal.shownPlan));
  const wasPostponed = scratch.isExhaustionUnannounced === true;
  const owesWarning = result === 'Exhausted' && (isNew || wasPostponed);
  const mayBeBurst = livePlan.cluster.hasRestartedCpuAverage === true;
  const isPostponed = owesWarning && (mayBeHeldByBackup(livePlan) || mayBeBurst);
  scratch.isExhaustionUnannounced = isPostponed;
  if (owesWarning && !isPostponed) announce.exhausted(summarize(proposal.shownPlan));
}

function announceNewRuleConflict({ record, announce }: EvaluationContext, { before }: Findings): void {
  const conflict = record.status.evaluation?.ruleConflict;
  const isNew = conflict !== undefined && conflict !== before.evaluation?.ruleConflict;
  if (isNew) announce.ruleConflict(conflict);
}

/** Whether a backup may be why a plan is empty. A backup on a target holds back no guest that the plan needs. */
function mayBeHeldByBackup({ cluster, plan }: Findings['livePlan']): boolean {
  const targets = new Set(plan.nodes.filter(({ role }) => role === 'Target').map(({ name }) => name));
  return cluster.guests.some((guest) => isHeldByBackup(guest) && !targets.has(guest.node));
}

/** Reports the end of a relief that was kept for a window, unless the same spec keeps another one in its place. */
function announceDiscardedRelief(
  { record: { policy }, announce }: EvaluationContext,
  storedPlan: PlanStatus | undefined,
  { id, isKept, whyReplaced }: Proposal,
): void {
  if (storedPlan?.keptUntil === undefined || storedPlan.id === id) return;
  const announceDiscard = (why: string) =>
    announce.dropped(
      storedPlan.migrationCount,
      `the relief that was kept for the window is discarded, because ${why}`,
    );
  if (predatesSpec(storedPlan, policy))
    announceDiscard(policy.spec.suspend ? 'the policy is suspended' : 'the spec was changed');
  else if (whyReplaced !== undefined && !isKept) announceDiscard(whyReplaced);
}

/** Warns about unmatched exclusions when they change. While an outage hides guests' names, the last finding stands. */
function announceUnmatchedExclusions(
  { record, scratch, announce }: EvaluationContext,
  { livePlan, before }: Pick<Findings, 'livePlan' | 'before'>,
): void {
  const { exclusions } = record.policy.spec;
  const lastAnnouncement = scratch.announced ?? (before.evaluation && { ...before.evaluation, exclusions });
  const keepsFinding =
    livePlan.plan.problems.some(({ isUncertain }) => isUncertain) &&
    isDeepStrictEqual(lastAnnouncement?.exclusions, exclusions);
  const finding = keepsFinding
    ? lastAnnouncement?.unmatchedExclusions
    : describeUnmatched(livePlan.plan, livePlan.settings.terms);
  if (finding && finding !== lastAnnouncement?.unmatchedExclusions) announce.unmatchedExclusions(finding);
  scratch.announced = { exclusions, unmatchedExclusions: finding };
}
