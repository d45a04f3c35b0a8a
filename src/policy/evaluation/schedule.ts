import { awaitsStatistics } from '../../balancing/stages/after-failures.ts';
import { withJitter } from '../../lib/backoff.ts';
import { isLongWait, LONG_POLL_MS } from '../../lib/long-wait.ts';
import { formatTimeAfter } from '../../lib/timestamp.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import { GRACE_MS } from '../../migrations/run/run.ts';
import { isApproved, isEvaluationRequested, type Policy, type PolicyUpdate } from '../policy.ts';
import { specDuration } from '../settings.ts';
import type { Activity } from '../status/activity.ts';
import { nextTargetTime } from './awaited-targets.ts';
import { recheckTime } from './decide-activity.ts';
import type { EvaluationContext, PolicyScratch } from './evaluation-context.ts';
import type { Findings } from './verdict.ts';

const INTERVAL_JITTER = 0.1;
/** How soon a policy plans again if an unfinished exchange has left a node too full. */
const HALFWAY_RETRY_MS = 60_000;
/** How often a policy looks whether a Bulk Shutdown, or a migration that no status lists, has ended. */
const TASK_POLL_MS = 60_000;
/** Proxmox updates its statistics this often. */
const STATISTICS_RETRY_MS = 10_000;
/** The waits whose end makes an evaluation due by itself. */
const WAITS_WITHOUT_POLL: readonly Activity['kind'][] = [
  'Suspended',
  'DryRun',
  'AwaitingApproval',
  'OutsideWindow',
];

/** Returns the milliseconds until the policy's next evaluation, or 0 if one is due, as after any failed reconcile. */
export function evaluationDelayMs(
  policy: Policy,
  { knownApproval }: Pick<PolicyScratch, 'knownApproval'>,
  now: number,
): number {
  const { status, generation } = policy;
  if (status.nextEvaluationTime === undefined) return 0;
  if (status.observedGeneration !== generation || isEvaluationRequested(policy)) return 0;
  // An exchange that has not finished leaves a node too full, which must not last for an interval.
  if (status.activity === 'Settling' && status.halfwayGuests !== undefined) return 0;
  const { plan } = status;
  // Only a new or removed approval triggers an evaluation. If the last evaluation already saw the approval, the plan is
  // waiting for something else, such as a migration window to open.
  const isWaiting = plan && plan.id !== status.lastHandledApproval;
  if (isWaiting && isApproved(policy, plan) !== (plan.id === knownApproval)) return 0;
  const remainingMs = Date.parse(status.nextEvaluationTime) - now;
  // Allow one extra second, because `nextEvaluationTime` is rounded up to a whole second.
  const maxDelayMs = intervalMs(policy) * (1 + INTERVAL_JITTER) + 1_000;
  // A longer delay means that the clock was set back, or that the status was edited or restored, so evaluate now.
  return remainingMs > maxDelayMs ? 0 : Math.max(0, remainingMs || 0);
}

export function scheduleEvaluation(
  context: EvaluationContext,
  findings: Findings,
  now: number,
): PolicyUpdate {
  const { delay } = findings.proposal;
  const isInGrace = delay !== undefined && now - delay.since < GRACE_MS;
  const { scratch } = context;
  scratch.taskWaitSince = awaitsTask(findings.activity) ? (scratch.taskWaitSince ?? now) : undefined;
  const time = Math.min(
    isInGrace ? recheckTime(delay, now) : Number.POSITIVE_INFINITY,
    nextEvaluationAt(context.record.policy, now, context.random),
    nextReliefAttempt(findings.livePlan, findings.activity, now),
    nextTargetTime(findings.livePlan.plan, findings.unavailableTargets, findings.inventory.proxmoxTime, now),
    endOfWait(findings.activity, now, scratch.taskWaitSince),
  );
  return (status) => ({ ...status, nextEvaluationTime: formatTimeAfter(time) });
}

/** Returns the time of the next evaluation with jitter, in milliseconds since the epoch. */
export function nextEvaluationAt(policy: Policy, now: number, random: () => number): number {
  return now + withJitter(intervalMs(policy), INTERVAL_JITTER, random);
}

/**
 * Returns the time that the policy names as the end of its wait, or infinity. It is evaluated then, however long its
 * interval is. A time on Proxmox's clock may have passed on the operator's, and must not cause a loop of evaluations.
 */
export function endOfWait(activity: Activity, now: number, waitingSince = now): number {
  if (activity.kind === 'OutsideWindow') return activity.opens;
  if (awaitsTask(activity))
    return now + (isLongWait(now - waitingSince) ? LONG_POLL_MS.foreignTask : TASK_POLL_MS);
  return 'until' in activity && activity.until > now ? activity.until : Number.POSITIVE_INFINITY;
}

function awaitsTask({ kind }: Activity): boolean {
  return kind === 'BulkShutdown' || kind === 'ForeignMigrations';
}

/**
 * Returns when a policy plans again for a node that an unfinished exchange has left too full, or infinity. That
 * also holds if a plan starts now, because its preflight check may fail, or Proxmox may refuse its migration.
 */
export function nextReliefAttempt(
  { plan, settings }: Pick<LivePlan, 'plan' | 'settings'>,
  { kind }: Activity,
  now: number,
): number {
  if (settings.halfwayGuests === undefined) return Number.POSITIVE_INFINITY;
  if (awaitsStatistics(plan, settings)) return now + STATISTICS_RETRY_MS;
  const needsNoRetry = plan.migrations.length > 0 && WAITS_WITHOUT_POLL.includes(kind);
  return needsNoRetry ? Number.POSITIVE_INFINITY : now + HALFWAY_RETRY_MS;
}

/**
 * Returns how far back there may be migrations that the policy has not recorded. An interval is added, because a
 * refresh advances `lastEvaluationTime` too, and records no migration.
 */
export function unrecordedPeriodMs(policy: Policy, now: number): number {
  const lastTime = Date.parse(policy.status.lastEvaluationTime ?? '') || 0;
  return now - lastTime + intervalMs(policy) * (1 + INTERVAL_JITTER);
}

function intervalMs({ spec }: Policy): number {
  return specDuration(spec.interval, 'spec.interval');
}
