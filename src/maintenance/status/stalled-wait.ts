import { findCondition } from '../../api/condition-updates.ts';
import type { NodeMaintenanceStatus } from '../../api/generated/node-maintenance.ts';
import { isRebooting } from '../../api/node-states.ts';
import type { Reason } from '../../api/reasons.ts';
import type { Wait } from '../../api/wait.ts';
import { windowState } from '../../policy/windows.ts';
import { type BaseMaintenanceContext, timeoutOf } from '../state/maintenance-context.ts';
import { asStalled } from '../state/stall.ts';
import { EXPECTED_REASONS } from './maintenance-conditions.ts';

/** The wait reasons with a longer timeout. Backups, migrations and other maintenances can take hours. */
const SLOW_REASONS: readonly Reason[] = ['NodeBusy', 'BulkShutdown', 'ClusterHeld', 'Migrating'];
const SLOW_TIMEOUT_MS = 24 * 3_600_000;

/**
 * Marks a wait as stalled once it has lasted too long. The waiting time is summed per reason. A brief change
 * of reason, such as one failed API read, therefore does not restart the timeout. Neither does the end of a
 * maintenance window, although the time until the next window does not count.
 */
export function escalate(
  { scratch, clock, record }: BaseMaintenanceContext,
  why: Wait | undefined,
): Wait | undefined {
  const now = clock.monotonic();
  // A wait that was stalled before an operator restart stays stalled, so that its alert keeps firing.
  const lastWait = scratch.wait ?? {
    reason: findCondition(record.status.conditions, 'Stalled')?.reason,
    reportedAt: why?.stalled ? now : Number.NEGATIVE_INFINITY,
    waitedMs: [],
    earlierMs: [],
  };
  const waitedMs = new Map(lastWait.waitedMs);
  waitedMs.set(lastWait.reason, (waitedMs.get(lastWait.reason) ?? 0) + now - lastWait.reportedAt);
  const earlierMs = new Map(isSameAttempt(record.status, why) ? lastWait.earlierMs : []);
  if (why?.reason === 'OutsideWindow')
    for (const [reason, milliseconds] of waitedMs)
      earlierMs.set(reason, (earlierMs.get(reason) ?? 0) + milliseconds);
  scratch.wait = { reason: why?.reason, reportedAt: now, waitedMs, earlierMs };
  // Expected waits never time out, except for `Maintaining`. A reboot that keeps being postponed reports
  // `Maintaining`, and must eventually count as stalled.
  if (!why || (why.reason !== 'Maintaining' && EXPECTED_REASONS.includes(why.reason))) {
    waitedMs.clear();
    return why;
  }
  const timeoutMs = SLOW_REASONS.includes(why.reason)
    ? SLOW_TIMEOUT_MS
    : timeoutOf(record.object.spec, 'drain');
  const totalMs = (waitedMs.get(why.reason) ?? 0) + (earlierMs.get(why.reason) ?? 0);
  return totalMs > timeoutMs ? asStalled(why) : why;
}

/** Whether the maintenance is still trying to take down a node, as it did in earlier windows. */
function isSameAttempt({ nodes = [] }: NodeMaintenanceStatus, why: Wait | undefined): boolean {
  if (why?.reason === 'Suspended' || why?.reason === 'Drained') return false;
  return !nodes.some(isRebooting) && nodes.some(({ state }) => state !== 'Done');
}

/** A stall is checked again after this fraction of its age, and at least every `MAX_STALL_POLL_MS`. */
const STALL_POLL_FRACTION = 0.1;
const MAX_STALL_POLL_MS = 600_000;

/**
 * Tracks the age of a stall, and returns how long its next check may wait. That is 0 without a stall. The age starts
 * again with a new reason, spec or request, because a person is probably at work then. A node that goes down or comes
 * back triggers a check by itself.
 */
export function trackStall(
  { scratch, clock, record }: BaseMaintenanceContext,
  why: Wait | undefined,
): number {
  const { metadata, spec, status = {} } = record.object;
  const requests = [metadata.generation, status.lastHandledReconcileAt, status.lastHandledRetry];
  // A probe can miss a short boot by hand, after which the guests of the active node have to be started.
  const isIdle = why?.stalled === true && !status.turn?.guests?.length;
  const key = isIdle ? [why.reason, ...requests].join() : undefined;
  if (scratch.stall?.key !== key) scratch.stall = key ? { key, since: clock.monotonic() } : undefined;
  if (!scratch.stall) return 0;
  const window = windowState(spec.windows, clock.now());
  const windowChange = (window.kind === 'Closed' ? window.opens : window.closes) ?? Number.POSITIVE_INFINITY;
  const ageMs = clock.monotonic() - scratch.stall.since;
  return Math.min(STALL_POLL_FRACTION * ageMs, MAX_STALL_POLL_MS, windowChange - clock.now());
}
