import { findCondition } from '../../api/condition-updates.ts';
import type { MaintainedNode, NodeMaintenanceStatus } from '../../api/generated/node-maintenance.ts';
import { HOUR_MS } from '../../lib/duration.ts';
import { isLongWait, overlongMs } from '../../lib/long-wait.ts';
import { windowState } from '../../policy/windows.ts';
import { timerStart } from './drain-timer.ts';
import { type BaseMaintenanceContext, timeoutOf, WAITING_POLL_MS } from './maintenance-context.ts';
import { activeNode } from './node-entries.ts';

/** Spaces the checks of a long wait by what they cost (docs/development/decisions/waiting-cost.md). */

/** How many requests an hour a long wait may send for each node. A command has no probe and no policy beside it. */
export const REQUESTS_PER_NODE_HOUR = { operator: 110, command: 300 } as const;

/** A remedy is noticed within ten minutes, including the check itself. That also renews the lock in time. */
const MAX_DELAY_MS = 9.75 * 60_000;

/** A drain that times out starts again by itself, so a change among these states is no progress. */
const UNDRAINED: readonly MaintainedNode['state'][] = ['Waiting', 'Draining', 'Failed'];

type PaceContext = Pick<BaseMaintenanceContext, 'record' | 'scratch' | 'clock'>;

/** Returns a value that changes when the maintenance makes progress, and when a user changes it or asks for something. */
function progressKey({ record: { object, status } }: PaceContext): string {
  return JSON.stringify([
    object.metadata.generation,
    object.metadata.annotations,
    status.nodes?.map(({ name, state }) => [name, UNDRAINED.includes(state) || state]),
    status.history?.find(({ outcome }) => outcome === 'Succeeded')?.id,
  ]);
}

function reasonOf({ record }: PaceContext): string | undefined {
  return findCondition(record.status.conditions, 'Ready')?.reason;
}

/** Whether the maintenance has waited for its present reason for long, in all, since its last progress. */
export function hasWaitedLong(context: PaceContext): boolean {
  const { pace } = context.scratch;
  return pace?.key === progressKey(context) && isLongWait(pace.waitedMs.get(reasonOf(context)) ?? 0);
}

/**
 * Notes a finished check, and returns how long the next one has to wait at least. That is 0 unless the wait is long.
 *
 * @param requests How many requests the check has sent.
 */
export function paceWait(context: PaceContext, requests: number, requestsPerNodeHour: number): number {
  const { record, scratch, clock } = context;
  const key = progressKey(context);
  const lastPace = scratch.pace?.key === key ? scratch.pace : undefined;
  const checkedAt = clock.monotonic();
  const waitedMs = new Map(lastPace?.waitedMs);
  if (lastPace)
    waitedMs.set(lastPace.reason, (waitedMs.get(lastPace.reason) ?? 0) + checkedAt - lastPace.checkedAt);
  scratch.pace = { key, reason: reasonOf(context), checkedAt, waitedMs };
  // Migrations in flight have their own pace.
  if (!hasWaitedLong(context) || record.status.migrations?.length) return 0;
  const now = clock.now();
  // A check that came only after a deadline would miss a remedy that was in time.
  const dueTimes = deadlinesOf(context, now).flatMap((time) => [time - WAITING_POLL_MS, time]);
  return Math.min(
    // The delay grows from nothing, so that a backup of 50 minutes is not followed by a long pause.
    overlongMs(waitedMs.get(scratch.pace.reason) ?? 0),
    (HOUR_MS * requests) / (requestsPerNodeHour * Math.max(3, scratch.nodeCount ?? 0)),
    hasGuestsDown(record.status) ? WAITING_POLL_MS : MAX_DELAY_MS,
    ...dueTimes.filter((time) => time > now).map((time) => time - now),
  );
}

/** Returns when the wait ends or times out, when the window changes, and when it gets too short for a node. */
function deadlinesOf({ record: { object, status }, scratch }: PaceContext, now: number): readonly number[] {
  const window = windowState(object.spec.windows, now);
  const closes = window.kind === 'Closed' ? undefined : window.closes;
  const node = activeNode(status);
  const drainStart = node?.state === 'Draining' ? timerStart(node) : undefined;
  return [
    scratch.waitEndTime,
    drainStart && drainStart + timeoutOf(object.spec, 'drain'),
    window.kind === 'Closed' ? window.opens : closes,
    closes && closes - (scratch.requiredWindowMs ?? 0),
  ].filter((time) => time !== undefined);
}

/** Whether guests that a reboot has shut down have yet to run again. */
function hasGuestsDown({ reboot }: NodeMaintenanceStatus): boolean {
  return (reboot?.guests ?? []).some((vmid) => !reboot?.running?.includes(vmid));
}
