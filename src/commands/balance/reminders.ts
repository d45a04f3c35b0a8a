import type { BalancePolicyStatus } from '../../api/generated/balance-policy.ts';
import type { Condition } from '../../api/generated/condition.ts';
import { QUIET_MARGIN } from '../../balancing/load/lasting-load.ts';
import { termsOf } from '../../balancing/model/setting-terms.ts';
import { nodesAboveLimits } from '../../balancing/model/urgency.ts';
import { DAY_MS } from '../../lib/duration.ts';
import { abbreviateList, present } from '../../lib/text/listing.ts';
import { formatTime } from '../../lib/timestamp.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';

/**
 * Decides when a run with `--quiet` speaks although nothing has failed
 * (docs/development/decisions/balance-without-kubernetes.md#reminders).
 */

/** A day, less the time by which a scheduled run may start earlier than it did the day before. */
const REMINDER_INTERVAL_MS = DAY_MS - 120_000;

/** The conditions that only a state file has. Their transition times are all that a later run needs. */
const CONDITION_MESSAGES = {
  Overloaded: 'A node is short of CPU or memory.',
  Reminded: 'A quiet run has asked for attention.',
} as const;

export interface EndedRun {
  /** The status that the previous run has left. */
  readonly previous: BalancePolicyStatus;
  readonly status: BalancePolicyStatus;
  readonly livePlan: LivePlan;
  readonly startTime: number;
  /** Whether the run is quiet, and has nothing else to report. */
  readonly wouldBeSilent: boolean;
}

export interface Reminder {
  /** The sentences before and after the run's result. */
  readonly before: readonly string[];
  readonly after: readonly string[];
}

/** Returns the reminder that is due, if any, and the conditions to store for the next run. */
export function decideReminder(run: EndedRun): {
  readonly reminder: Reminder | undefined;
  readonly conditions: readonly Condition[];
} {
  const { previous, status, livePlan, startTime, wouldBeSilent } = run;
  const storedTime = (type: keyof typeof CONDITION_MESSAGES) => {
    const condition = previous.conditions?.find((each) => each.type === type);
    return condition && Math.min(startTime, Date.parse(condition.lastTransitionTime));
  };
  // A load that wavers around its threshold does not start the day anew.
  const storedSince = storedTime('Overloaded');
  const margin = storedSince === undefined ? undefined : QUIET_MARGIN;
  const overloadedSince =
    nodesAboveLimits(livePlan, margin).length > 0 ? (storedSince ?? startTime) : undefined;
  const lastTime = storedTime('Reminded');
  const mayRemind = wouldBeSilent && (lastTime === undefined || startTime - lastTime >= REMINDER_INTERVAL_MS);
  const reminder = mayRemind ? findReminder(run, overloadedSince, lastTime) : undefined;
  const conditions = [
    ...(status.conditions ?? []),
    ...conditionSince('Overloaded', overloadedSince),
    ...conditionSince('Reminded', reminder ? startTime : lastTime),
  ];
  return { reminder, conditions };
}

function findReminder(
  { status: { activity, evaluation }, livePlan, startTime }: EndedRun,
  overloadedSince = startTime,
  lastTime = 0,
): Reminder | undefined {
  const offlineNodes = livePlan.plan.nodes.filter(({ role }) => role === 'Offline').map(({ name }) => name);
  const isEven = evaluation?.result === 'Balanced';
  const after = present([
    isEven &&
      'Stop guests, or add memory, CPUs or a node. To accept this load, raise relieveAbove in the policy (for CPU, with the strategy Optimize).',
    isEven && termsOf(livePlan.settings).addPolicy,
    activity === 'OutsideWindow' && 'Check that a scheduled run starts within a window.',
    offlineNodes.length > 0 &&
      `Bring ${abbreviateList(offlineNodes)} back online, so that guests can move there.`,
  ]);
  const names = nodesAboveLimits(livePlan);
  if (names.length > 0 && startTime - overloadedSince >= REMINDER_INTERVAL_MS) {
    const overload = `Balancing has not ended an overload since ${formatTime(overloadedSince)}`;
    return { before: [`${overload}, which now affects ${abbreviateList(names)}.`], after };
  }
  if (activity === 'AwaitingApproval') return { before: [], after: [] };
  const mentionTime = Date.parse(evaluation?.imbalancedSince ?? '') + REMINDER_INTERVAL_MS;
  if (!(lastTime < mentionTime && mentionTime <= startTime)) return undefined;
  return {
    before: [`The cluster has not been balanced since ${evaluation?.imbalancedSince}.`],
    after: [...after, 'This is not repeated unless a node stays overloaded.'],
  };
}

function conditionSince(
  type: keyof typeof CONDITION_MESSAGES,
  time: number | undefined,
): readonly Condition[] {
  if (time === undefined) return [];
  const message = CONDITION_MESSAGES[type];
  return [{ type, status: 'True', reason: type, message, lastTransitionTime: formatTime(time) }];
}
