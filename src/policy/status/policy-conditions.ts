import { type ConditionUpdate, MAX_CONDITION_MESSAGE_LENGTH } from '../../api/condition-updates.ts';
import type { BalancePolicyStatus, MigrationEntry } from '../../api/generated/balance-policy.ts';
import type { Reason } from '../../api/reasons.ts';
import { describeWait, untilEvent, type Wait } from '../../api/wait.ts';
import { describeIdleness, describeShortage } from '../../balancing/load/load-messages.ts';
import { announcedImbalance, describeForecast } from '../../balancing/model/forecast.ts';
import type { Plan } from '../../balancing/model/plan.ts';
import { describeLoadFindings } from '../../balancing/model/plan-findings.ts';
import { isWithheld, lacksData } from '../../balancing/model/plan-result.ts';
import type { SettingTerms } from '../../balancing/model/setting-terms.ts';
import { unrelievedOf } from '../../balancing/model/urgency.ts';
import { formatPercent } from '../../lib/percent.ts';
import { abbreviateList, countOf, present } from '../../lib/text/listing.ts';
import { shortenBefore } from '../../lib/text/shortened-text.ts';
import type { Run } from '../../migrations/migration-scratch.ts';
import { describeMovedGuest } from '../../migrations/record/companions.ts';
import { describeNotConverging } from '../../migrations/record/downtime.ts';
import { describeNothingStarted } from '../../migrations/run/run.ts';
import { type Activity, closingAdvice, isReadyDuring, waitDuring } from './activity.ts';
import type { DataProblem } from './data-problem.ts';
import { describeImpasse, undecidedWait } from './empty-plan.ts';
import {
  describeUnmatched,
  describeUnmet,
  describeViolations,
  listOtherWarnings,
  ruleConflictIn,
} from './placement-messages.ts';
import { balancedStatus } from './plan-status.ts';

/** Builds the status conditions of a BalancePolicy. */

/** The condition types of a policy in addition to `Ready`, `Reconciling` and `Stalled`. */
export const POLICY_CONDITION_TYPES = ['Balanced', 'DataComplete'] as const;

type ReadyCondition = Exclude<ConditionUpdate, { readonly status: 'Absent' }>;

/** The parts of the `Ready` message other than the plan summary. */
export interface ReadyMessageParts {
  /** The failed migration whose backoff holds up the work, with its cause. It opens the message. */
  readonly failure?: string | undefined;
  /** How to end that backoff. It replaces the plan's summary and remedy, which `Balanced` has too. */
  readonly wayOut?: string | undefined;
  /** Warnings that contain commands. They come next, so that they are never truncated. */
  readonly warnings?: readonly string[];
  /** Notes on why the plan waits or is short. */
  readonly notes?: readonly string[];
  /** What a waiting relief is for. `Balanced` opens with it, because the present load may not show that. */
  readonly relief?: string | undefined;
  /** The guests that may have been harmed. The views list them as a problem, so only `Ready` has this. */
  readonly possibleHarm?: string | undefined;
  /** Warnings about nodes and guests, which follow the notes. */
  readonly clusterWarnings?: readonly string[];
  readonly terms?: SettingTerms | undefined;
  /** The findings that a command prints by itself, beside this message. */
  readonly printedSeparately?: readonly Finding[];
}

export function evaluatedConditions(
  plan: Plan,
  activity: Activity,
  problem: DataProblem | undefined,
  parts: ReadyMessageParts = {},
): readonly ConditionUpdate[] {
  const conflict = ruleConflictIn(plan);
  const base = readyCondition(plan, activity, parts, ['ruleConflict', ...(parts.printedSeparately ?? [])]);
  const readyUpdate = conflict === undefined ? base : readyInConflict(conflict, base);
  const message = present([parts.failure, ...(parts.warnings ?? []), readyUpdate.message]).join(' ');
  return [
    { ...readyUpdate, message: withAdvice(message, activity) },
    { type: 'Reconciling', status: 'Absent' },
    conflict === undefined
      ? { type: 'Stalled', status: 'Absent' }
      : {
          type: 'Stalled',
          status: 'True',
          reason: 'RuleConflict',
          message: describeWait(conflictWait(conflict)),
        },
    balancedCondition(plan, activity, problem, parts.relief),
    problem
      ? { type: 'DataComplete', status: 'False', reason: problem.reason, message: problem.message }
      : {
          type: 'DataComplete',
          status: 'True',
          reason: 'DataComplete',
          message: 'The operator could read every node and guest.',
        },
  ];
}

/** The findings that have their own field in `status.evaluation`, and that views show by themselves. */
export const SHOWN_SEPARATELY = [
  'ruleConflict',
  'violations',
  'strategyFault',
  'unmatchedExclusions',
  'warnings',
] as const;
type Finding = (typeof SHOWN_SEPARATELY)[number];

/** Appends the command that the user should run next, if any. A long message is truncated, but never the command. */
function withAdvice(message: string, activity: Activity): string {
  return shortenBefore(message, closingAdvice(activity), MAX_CONDITION_MESSAGE_LENGTH);
}

/** Sets `Ready` to False for a rule conflict. The policy keeps running, but a user must fix the rules. */
function readyInConflict(conflict: string, { message }: { readonly message: string }): ReadyCondition {
  return {
    type: 'Ready',
    status: 'False',
    reason: 'RuleConflict',
    message: `${describeWait(conflictWait(conflict))} ${message}`,
  };
}

function conflictWait(conflict: string): Wait {
  return { reason: 'RuleConflict', cause: conflict, advice: 'Correct that.', stalled: true };
}

/** Builds `Ready` from the wait, the summary of the plan, notes and warnings. It leaves out the findings in `omissions`. */
export function readyCondition(
  plan: Plan,
  activity: Activity,
  { wayOut, notes = [], possibleHarm, clusterWarnings = [], terms }: ReadyMessageParts,
  omissions: readonly Finding[],
): ReadyCondition {
  if (lacksData(plan.result))
    return { type: 'Ready', status: 'False', reason: 'DataIncomplete', message: describeLoad(plan) };
  // These waits already say why the plan is exhausted, so its impasse is left out.
  const isExplained = activity.kind === 'CoolingDown' || activity.kind === 'DailyLimitReached';
  const impasse = isExplained ? undefined : shownImpasse(plan, omissions);
  const unmatchedNote = !omissions.includes('unmatchedExclusions') && describeUnmatched(plan, terms);
  // The wait for a maintenance already says why the policy has no result.
  const isResultExplained = activity.kind === 'NodeMaintenance' && isWithheld(plan.result);
  const shortage = describeShortage(plan);
  const summary = wayOut
    ? [wayOut, shortage && `${shortage}.`, shownUnmet(plan, omissions)]
    : [!isResultExplained && summarizeAfter(impasse, plan, omissions)];
  const showsWarnings = !omissions.includes('warnings');
  const specWarnings = showsWarnings ? listOtherWarnings(plan, terms) : [];
  const text = [
    ...present([showsWarnings && possibleHarm, ...summary]),
    ...notes,
    ...(showsWarnings ? clusterWarnings : []),
    ...present([...specWarnings, unmatchedNote]).map((warning) => `Warning: ${warning}`),
  ].join(' ');
  if (activity.kind === 'Acting') {
    if (plan.result.kind === 'Undecided') return ready('Stabilizing', text);
    if (plan.result.kind === 'Balanced' && plan.migrations.length === 0)
      return ready(balancedReason(plan), text);
    return ready(plan.result.kind === 'Exhausted' ? 'StrategyExhausted' : 'Migrating', text);
  }
  // Another mode would migrate nothing either, so it is not advised.
  if (activity.kind === 'DryRun' && plan.result.kind === 'Exhausted')
    return ready('DryRun', `${text} This is a dry run.`);
  const wait = waitDuring(activity, terms);
  const status = isReadyDuring(activity) ? 'True' : 'False';
  // A plan may go on within the tolerance, where the reason `Imbalanced` would contradict `Balanced`.
  const isBalanced = activity.kind === 'AwaitingEvaluation' && plan.result.kind === 'Balanced';
  const reason = isBalanced ? balancedReason(plan) : wait.reason;
  return { type: 'Ready', status, reason, message: `${describeWait(wait)} ${text}`.trimEnd() };
}

function balancedCondition(
  plan: Plan,
  activity: Activity,
  problem: DataProblem | undefined,
  relief: string | undefined,
): ConditionUpdate {
  if (problem && !problem.areLoadsKnown && !isWithheld(plan.result))
    return { type: 'Balanced', status: 'Unknown', reason: problem.reason, message: problem.message };
  const status = awaitsCpuHistory(plan) ? 'Unknown' : balancedStatus(plan.result);
  if (plan.result.kind === 'Undecided') {
    const { reason } = undecidedWait(plan.result);
    return { type: 'Balanced', status, reason, message: describeLoad(plan) };
  }
  const message = present([relief, summarize(plan)]).join(' ');
  if (plan.result.kind === 'Balanced')
    return { type: 'Balanced', status, reason: balancedReason(plan), message };
  const outlook = activity.kind === 'Acting' ? 'Migrating' : 'Imbalanced';
  const cause = plan.result.kind === 'Exhausted' ? 'StrategyExhausted' : outlook;
  const reason = activity.kind === 'CoolingDown' ? 'CoolingDown' : cause;
  return { type: 'Balanced', status, reason, message };
}

/** Whether more CPU history is needed to decide if the cluster is balanced. */
export function awaitsCpuHistory({ result, cpuSpread }: Plan): boolean {
  return result.kind === 'Balanced' && cpuSpread === 'Unknown';
}

const CPU_SPREADS = {
  Burst: {
    reason: 'Burst',
    note: ', but counts as a CPU burst: it has not lasted long enough for a migration to pay off',
  },
  Harmless: {
    reason: 'UnevenCpu',
    note: ', but needs no balancing: only the CPU load is uneven, and no node is short of CPU',
  },
  NotWorthwhile: {
    reason: 'UnevenCpu',
    note: ', but only the CPU load is uneven, and no migration would help enough to pay off',
  },
  Unknown: { reason: 'Stabilizing', note: ', and the CPU history does not show yet whether it lasts' },
} as const;

function balancedReason({ cpuSpread }: Plan): Reason {
  return cpuSpread === undefined ? 'Balanced' : CPU_SPREADS[cpuSpread].reason;
}

/**
 * Returns the conditions while the policy has migrations in flight or waiting to start.
 *
 * @param conflict The rule conflict from the last evaluation, as shown in `Stalled`.
 */
export function migratingConditions(
  inFlight: readonly MigrationEntry[],
  run: Pick<Run, 'remaining' | 'wait' | 'obstacle'> | undefined,
  conflict?: string,
): readonly ConditionUpdate[] {
  const count = run?.remaining.length ?? 0;
  const toCome = count > 0 ? `, ${count} to come` : '';
  const progress =
    inFlight.length === 0 && count > 0
      ? `${countOf(count, 'migration')} to come`
      : `${countOf(inFlight.length, 'migration')} in flight${toCome}`;
  const wait = run?.obstacle ?? run?.wait;
  const waitNote = count > 0 && wait ? ` ${describeWait(wait)}` : '';
  const warnings = inFlight
    .filter(({ notConverging }) => notConverging)
    .map(
      (entry) =>
        ` The migration of ${entry.type}/${entry.vmid} is ${describeNotConverging(entry)}, so Proxmox VE slows the VM down until it can finish.`,
    )
    .join('');
  const overdue = inFlight.filter(({ state }) => state === 'Overdue');
  const tasks = overdue.map(({ upid }) => (upid ? `\`${upid}\`` : 'not found yet')).join(', ');
  const message = `${progress}.${waitNote}${warnings}`;
  const overdueWait: Wait | undefined =
    overdue.length === 0
      ? undefined
      : {
          reason: 'MigrationsOverdue',
          cause: `The migration of ${abbreviateList(overdue.map(describeMovedGuest))} takes longer than its timeout.${warnings}`,
          advice:
            'Check its task in Proxmox. The operator starts nothing new until that task ends. If its node is gone for good, delete the policy and create it again, which loses its cooldowns.',
          details: `Task: ${tasks}.`,
        };
  return [
    ...workingConditions('Migrating', message, conflict, overdueWait),
    { type: 'Reconciling', status: 'Absent' },
  ];
}

/** Returns the conditions for the time between a plan's last migration and the next evaluation. */
export function settlingConditions(conflict?: string): readonly ConditionUpdate[] {
  const until = untilEvent('The new loads appear once Proxmox has updated its statistics.');
  return workingConditions(
    'Settling',
    describeWait({ cause: 'All migrations have ended.', until }),
    conflict,
  );
}

/** Returns the conditions after none of a plan's migrations could start. */
export function nothingStartedConditions(
  { result, ruleConflict }: Partial<NonNullable<BalancePolicyStatus['evaluation']>> = {},
  dropReason?: string,
): readonly ConditionUpdate[] {
  const until = untilEvent('The next evaluation makes a new plan.');
  const message = describeWait({ cause: describeNothingStarted({ dropReason }), until });
  return workingConditions(result === 'Balanced' ? 'Balanced' : 'Imbalanced', message, ruleConflict);
}

/**
 * Returns the conditions that apply until the next evaluation.
 *
 * @param overdueWait If set, `Ready` is False.
 */
function workingConditions(
  reason: Reason,
  message: string,
  conflict: string | undefined,
  overdueWait?: Wait,
): readonly ConditionUpdate[] {
  const baseReady = ready(reason, message);
  const readyUpdate = conflict === undefined ? baseReady : readyInConflict(conflict, baseReady);
  return [
    overdueWait === undefined
      ? readyUpdate
      : { type: 'Ready', status: 'False', reason: overdueWait.reason, message: describeWait(overdueWait) },
    ...(conflict === undefined ? [{ type: 'Stalled', status: 'Absent' } as const] : []),
    { type: 'Balanced', status: 'False', reason, message },
  ];
}

function ready(reason: Reason, message: string): ReadyCondition {
  return { type: 'Ready', status: 'True', reason, message };
}

/** Summarizes a plan. If it is exhausted, the cause and the remedy come first. */
export function summarize(plan: Plan, omissions: readonly Finding[] = []): string {
  return summarizeAfter(shownImpasse(plan, omissions), plan, omissions);
}

function shownImpasse(plan: Plan, omissions: readonly Finding[]): string | undefined {
  const { result, impasse } = plan;
  if (result.kind !== 'Exhausted' || (result.isDrainImpossible && omissions.includes('ruleConflict')))
    return undefined;
  return impasse?.isStrategyFault && omissions.includes('strategyFault')
    ? `${result.reason}.`
    : describeImpasse(plan);
}

function shownUnmet(plan: Plan, omissions: readonly Finding[]): string | undefined {
  return describeViolations(plan) && omissions.includes('violations') ? undefined : describeUnmet(plan);
}

/** Follows `cause` with the plan's figures. The load is first among them if it is imbalanced, and last if not. */
function summarizeAfter(cause: string | undefined, plan: Plan, omissions: readonly Finding[]): string {
  const load = describeLoad(plan);
  if (isWithheld(plan.result)) return load;
  const notes = present([
    shownUnmet(plan, omissions),
    !plan.impasse && !(plan.advice?.fault && omissions.includes('strategyFault')) && plan.advice?.message,
  ]);
  const isLoadFine =
    plan.imbalance.value === undefined || plan.idleBelow !== undefined || meetsTolerance(plan);
  const sentences = present([cause, ...(isLoadFine ? [...notes, load] : [load, ...notes])]);
  return [
    ...sentences,
    ...(plan.impasse ? [] : describeLoadFindings(plan)),
    ...describeUnrelieved(plan),
    ...describePlanningTimeout(plan),
  ].join(' ');
}

/** Names the nodes that stay short of CPU or memory, or may do so. An exhausted plan has its own cause. */
export function describeUnrelieved(plan: Plan): readonly string[] {
  if (plan.result.kind === 'Exhausted' || plan.migrations.length > 0) return [];
  const cpu = unrelievedOf('cpu', plan);
  // Cslb counts evenly full nodes as balanced, so only the relief that it shares with Optimize knows of them.
  const memory = unrelievedOf('memory', plan.relief ?? plan);
  const mayBeCache = plan.problems.some(({ kind }) => kind === 'UnstatedCache');
  return present([
    cpu.length > 0 &&
      `The CPUs of ${abbreviateList(cpu)} are contended, but no possible migration would pay off yet.`,
    memory.length > 0 &&
      `The memory of ${abbreviateList(memory)} ${mayBeCache ? 'may be' : 'is'} nearly full, and no migration helps enough at present.`,
    memory.length > 0 && !mayBeCache && 'If that lasts, free memory there.',
  ]);
}

/** Returns a note if planning timed out, but found migrations or accepts a CPU spread. An exhausted plan says so itself. */
export function describePlanningTimeout({ cutShort, migrations, cpuSearch }: Plan): readonly string[] {
  const hasResult = migrations.length > 0 || cpuSearch !== undefined;
  return cutShort && hasResult ? ['Planning timed out, so there may be a better plan.'] : [];
}

function describeLoad(plan: Plan): string {
  const { imbalance, migrations, result, fullNodes, idleBelow } = plan;
  if (result.kind === 'Undecided') return describeWait(undecidedWait(result));
  const count = countOf(migrations.length, 'migration');
  if (imbalance.value === undefined)
    return migrations.length === 0
      ? `Fewer than two nodes take part, so there is nothing to balance. Nodes that are offline${plan.undrained === undefined ? '' : ', in drainNodes'} or excluded do not count.`
      : `${count} planned.`;
  const isWithin = meetsTolerance(plan);
  const comparison = `The imbalance of ${formatPercent(imbalance.value)} ${isWithin ? 'is within' : 'exceeds'} the tolerance of ${formatPercent(imbalance.tolerance)}`;
  const idle = isWithin || idleBelow === undefined ? '' : `, but ${describeIdleness(idleBelow)}`;
  const shortage = describeShortage(plan);
  const full = shortage === undefined ? '' : `, ${isWithin ? 'but' : 'and'} ${shortage}`;
  // A colon would make a load that is fine read as the reason for the plan.
  const planned = isWithin && shortage === undefined ? `. The plan has ${count}` : `: ${count} planned`;
  const outlook = migrations.length === 0 ? '' : planned;
  const newValue = migrations.length === 0 ? undefined : announcedImbalance(plan);
  const prediction =
    newValue === undefined ? outlook : `${outlook}, ${describeEffect(imbalance.value, newValue)}`;
  const burst = plan.cpuSpread === undefined || fullNodes.length > 0 ? '' : CPU_SPREADS[plan.cpuSpread].note;
  return present([`${comparison}${idle}${burst}${full}${prediction}.`, describeForecast(plan)]).join(' ');
}

function describeEffect(imbalanceBefore: number, imbalanceAfter: number): string {
  const after = formatPercent(imbalanceAfter);
  if (after === formatPercent(imbalanceBefore)) return 'which will not change the imbalance';
  return `${imbalanceAfter > imbalanceBefore ? 'which will raise' : 'to bring'} the imbalance to ${after}`;
}

function meetsTolerance({ result, idleBelow, cpuSpread, imbalance }: Plan): boolean {
  return (
    (result.kind === 'Balanced' && idleBelow === undefined && cpuSpread === undefined) ||
    (imbalance.value ?? 0) <= imbalance.tolerance
  );
}
