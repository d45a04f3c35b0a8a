import { withConditions } from '../../api/condition-updates.ts';
import type { BalancePolicyStatus, FailingTarget, PlanStatus } from '../../api/generated/balance-policy.ts';
import { continuesAfter } from '../../balancing/continuation.ts';
import type { Plan, PlannedMigration } from '../../balancing/model/plan.ts';
import type { SettingTerms } from '../../balancing/model/setting-terms.ts';
import { shorten } from '../../lib/text/shortened-text.ts';
import { formatTime, formatTimeAfter } from '../../lib/timestamp.ts';
import { adoptUntrackedMigrations } from '../../migrations/outcome/adoption.ts';
import { commandPlanning, type LivePlan, operatorPlanning } from '../../migrations/plan/plan-migrations.ts';
import { readQuorateInventory } from '../../migrations/quorum.ts';
import { normalizeCooldowns } from '../../migrations/record/cooldowns.ts';
import { liveDailyMigrations } from '../../migrations/record/daily-migrations.ts';
import { liveDepartures } from '../../migrations/record/departures.ts';
import { describeFailingTargets, stillFailing } from '../../migrations/record/failing-targets.ts';
import { mergeHardToMigrate } from '../../migrations/record/hard-to-migrate.ts';
import { untrackedMigrations } from '../../migrations/record/in-flight.ts';
import { startRun } from '../../migrations/run/run.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import type { Policy } from '../policy.ts';
import { handledRequests, isEvaluationRequested, isRetryRequested } from '../requests.ts';
import { specDuration } from '../settings.ts';
import { specDigest } from '../spec-digest.ts';
import type { Activity } from '../status/activity.ts';
import { drainedCondition } from '../status/drained-condition.ts';
import { appendLoadSample } from '../status/load-series.ts';
import { nodeLossCondition } from '../status/node-loss-condition.ts';
import { describeViolations, ruleConflictIn } from '../status/placement-messages.ts';
import {
  awaitsCpuHistory,
  dataProblem,
  evaluatedConditions,
  evaluationSummary,
  summarize,
} from '../status/policy-conditions.ts';
import { decideActivity, isBalancing } from './decide-activity.ts';
import type { EvaluationContext } from './evaluation-context.ts';
import { planPolicy, withEndedMigrations } from './plan-policy.ts';
import { type Proposal, propose } from './propose.ts';
import { nextEvaluation } from './schedule.ts';

// The CRD's length limit for the findings in `status.evaluation`.
const MAX_FINDING_LENGTH = 1024;

type Evaluation = NonNullable<BalancePolicyStatus['evaluation']>;

/** Options for an evaluation outside Kubernetes. */
export interface EvaluationOptions {
  /**
   * Whether the process evaluates once, and so has no load history and no cache of guests (see `commandPlanning`).
   */
  readonly isCommand?: boolean;
  /** The setting names to use in messages. Defaults to the BalancePolicy's field names. */
  readonly terms?: SettingTerms;
}

/**
 * Reads the cluster, makes a plan and stores the result. If the policy may execute the plan, also starts
 * executing it (a "run").
 *
 * A new policy may find running migrations that our Proxmox user started but that no status lists. In that
 * case this function only adds ("adopts") them to the status, and planning waits until they end.
 */
export async function evaluatePolicy(
  context: EvaluationContext,
  { isCommand = false, terms }: EvaluationOptions = {},
): Promise<Inventory> {
  const { record, memory, proxmox, planner, host } = context;
  const inventory = await readQuorateInventory(context);
  const { cluster, proxmoxTime } = inventory;
  const now = context.clock.now();
  if (mayAdopt(context) && (await adoptUntrackedMigrations(context, inventory))) return inventory;
  const policy = record.policy;
  const { spec } = policy;
  const others = context.others();
  const untracked = untrackedMigrations(
    others.entries,
    inventory.runningMigrations,
    proxmox.user,
    memory.ended,
  );
  const seesAllGuests =
    spec.placement.drainNodes.length === 0 || (await proxmox.seesAllGuests(context.signal));
  // A user can clear `status.failingTargets` with the `retry-nodes` annotation.
  const failingTargets = isRetryRequested(policy)
    ? []
    : stillFailing(record.status.failingTargets ?? [], cluster, proxmoxTime);
  // If `cslb balance` runs as root@pam, its migrations cannot be told apart from those of admins, so treat
  // all of them as another user's. This is harmless for the command's own migrations, which are already
  // recorded.
  const recordedUser = isCommand && proxmox.user === 'root@pam' ? undefined : proxmox.user;
  const updated = withEndedMigrations({ spec, status: record.status, inventory }, recordedUser, now);
  const before = mergeHardToMigrate(updated, others, now);
  const live = await planPolicy(
    isCommand ? commandPlanning(context, planner) : operatorPlanning(context, planner, host?.tenant ?? ''),
    {
      inventory,
      spec,
      status: { ...before, failingTargets },
      others,
      terms,
      isRequested: isEvaluationRequested(policy),
    },
    memory,
  );
  const proposal = propose(policy, live, now);
  const { id: planId, migrations } = proposal;
  const evaluation = evaluationOf(proposal.latestPlan, before.evaluation, now);
  const activity = decideActivity(context, {
    proposal,
    inventory,
    imbalancedSince: Date.parse(evaluation.imbalancedSince ?? formatTime(now)),
    coolingUntil: live.coolingUntil,
    untrackedMigrations: untracked,
  });
  const acts = activity.kind === 'Acting' && migrations.length > 0;
  const found = { before, proposal, live, activity, acts, evaluation, failingTargets, seesAllGuests };
  await storeEvaluation(context, found);
  memory.ended.clear();
  memory.knownApproval = proposal.approved ? planId : undefined;
  host?.reportGuests(live, { ...proposal.latestPlan, migrations });
  announce(context, proposal, before);
  const run = { planId, migrations, settings: live.settings, specDigest: specDigest(spec) };
  const { countsTowardsDailyLimit = false } = proposal.statusFields.plan ?? {};
  if (acts) startRun(context, { ...run, countsTowardsDailyLimit });
  else host?.releaseCluster();
  return inventory;
}

/**
 * Whether the policy may adopt untracked migrations. As a side effect, a result of true means that the policy
 * has acquired the exclusive right to migrate guests in the cluster.
 */
export function mayAdopt({ record, host }: EvaluationContext): boolean {
  const { spec, status } = record.policy;
  const isNew = status.lastEvaluationTime === undefined;
  return isNew && spec.mode !== 'DryRun' && host?.acquireCluster() === undefined;
}

/** Builds `status.evaluation`. Later reconciles read this field, so that they need not parse conditions. */
export function evaluationOf(found: Plan, before: Evaluation | undefined, now: number): Evaluation {
  const ruleConflict = ruleConflictIn(found);
  const violations = describeViolations(found);
  const findings = {
    ...(ruleConflict && { ruleConflict }),
    ...(violations && { violations: shorten(violations, MAX_FINDING_LENGTH) }),
  };
  if (found.balanced === undefined || awaitsCpuHistory(found)) return { result: 'Undecided', ...findings };
  if (found.balanced) return { result: 'Balanced', ...findings };
  // Cap `imbalancedSince` at the current time, in case the clock was set back.
  const since = Math.min(now, Date.parse(before?.imbalancedSince ?? '') || now);
  const result = found.exhausted === undefined ? 'Imbalanced' : 'Exhausted';
  return { result, imbalancedSince: formatTime(since), ...findings };
}

interface EvaluationResult {
  /** The previous status, updated with other users' recent migrations. */
  readonly before: BalancePolicyStatus;
  readonly proposal: Proposal;
  readonly live: LivePlan;
  readonly activity: Activity;
  readonly acts: boolean;
  readonly evaluation: Evaluation;
  /** The target nodes of this policy's failed migrations, excluding those recorded by other objects. */
  readonly failingTargets: readonly FailingTarget[];
  /** Whether the credentials can see every guest in the cluster. */
  readonly seesAllGuests: boolean;
}

async function storeEvaluation(
  { record, clock, random, limits, host }: EvaluationContext,
  { before, proposal, live, activity, acts, evaluation, failingTargets, seesAllGuests }: EvaluationResult,
): Promise<void> {
  const { cluster, settings } = live;
  const { spec, generation } = record.policy;
  const now = clock.now();
  const next = nextEvaluation(record.policy, now, random);
  const messageParts = {
    warnings: host?.warnings() ?? [],
    notes: [...describeFailingTargets(cluster), ...(host?.notes(live) ?? [])],
    terms: settings.terms,
  };
  const drained = drainedCondition({ spec, cluster, seesAllGuests, plan: proposal.latestPlan, activity });
  const conditions = [
    ...evaluatedConditions(proposal.latestPlan, activity, dataProblem(cluster), messageParts),
    drained,
    nodeLossCondition(spec, live.plan.nodeLoss),
  ];
  // A run replaces `Ready` at once, which would outdate the summary.
  const summary = acts ? undefined : evaluationSummary(proposal.latestPlan, activity, messageParts);
  const continues = continuesAfter(live.plan, isBalancing(record.policy), {
    acts: acts && spec.mode === 'Automatic',
    isInCooldown: live.coolingUntil !== undefined,
  });
  const { plan: _, imbalance: __, balancingSince = formatTime(now), ...status } = before;
  await record.store((stored) => ({
    ...status,
    conditions: withConditions(stored.conditions, conditions, generation, now),
    observedGeneration: generation,
    ...handledRequests(record.policy),
    // Mark the approval as used in the same status write that starts the run. An approval is valid for one
    // run, even if that run fails.
    ...(acts && proposal.approved && { lastHandledApproval: proposal.id }),
    lastEvaluationTime: formatTime(now),
    nextEvaluationTime: formatTimeAfter(
      activity.kind === 'OutsideWindow' ? Math.min(next, activity.opens) : next,
    ),
    evaluation: {
      ...evaluation,
      ...(summary && { summary }),
      ...(drained.status === 'False' && { notDrained: shorten(drained.message, MAX_FINDING_LENGTH) }),
    },
    ...(continues && { balancingSince }),
    activity: activity.kind === 'Acting' ? (acts ? 'Migrating' : 'Idle') : activity.kind,
    ...proposal.statusFields,
    // Only the web UI reads `loadSeries`, so omit it from the state file of `cslb balance`.
    ...(host && { loadSeries: nextLoadSeries(record.policy, live.plan, now) }),
    inFlight: status.migrations?.length ?? 0,
    // Trim the history, because `historyLimit` may have been lowered since the entries were stored.
    ...(status.history && { history: status.history.slice(0, spec.historyLimit) }),
    ...(status.cooldowns && {
      cooldowns: normalizeCooldowns(status, cluster.guests, limits().cooldownMs, now),
    }),
    ...(status.dailyMigrations && { dailyMigrations: liveDailyMigrations(status, now) }),
    ...(status.departures && { departures: liveDepartures(status, now) }),
    ...(status.failingTargets && { failingTargets }),
    totals: status.totals ?? { succeeded: 0, failed: 0 },
  }));
}

/** Reports what is new since the last evaluation. */
function announce(
  { record, announce }: EvaluationContext,
  { latestPlan, id, migrations }: Proposal,
  { evaluation: before, plan: planBefore }: BalancePolicyStatus,
): void {
  const { result, ruleConflict } = record.status.evaluation ?? {};
  // Until a plan is executed, every evaluation produces the same plan again. Report it only the first time.
  if (migrations.length > 0 && !isSamePlan(migrations, planBefore)) announce.planned(latestPlan, id);
  if (result === 'Balanced' && before?.result !== result) announce.balanced(summarize(latestPlan));
  if (result === 'Exhausted' && before?.result !== result) announce.exhausted(summarize(latestPlan));
  if (ruleConflict !== undefined && ruleConflict !== before?.ruleConflict)
    announce.ruleConflict(ruleConflict);
}

function isSamePlan(migrations: readonly PlannedMigration[], before: PlanStatus | undefined): boolean {
  if (before?.migrationCount !== migrations.length) return false;
  return before.migrations.every(({ vmid, source, target }, index) => {
    const now = migrations[index];
    return now?.vmid === vmid && now.source === source && now.target === target;
  });
}

function nextLoadSeries({ spec, status }: Policy, { nodes }: Plan, now: number): readonly string[] {
  return appendLoadSample(status.loadSeries ?? [], {
    timeMs: now,
    nodes,
    drainNodes: spec.placement.drainNodes,
    intervalMs: specDuration(spec.interval, 'spec.interval'),
    migrated: status.totals?.succeeded ?? 0,
  });
}
