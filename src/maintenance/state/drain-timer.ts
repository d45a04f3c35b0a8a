import type { MaintainedNode } from '../../api/generated/node-maintenance.ts';
import { formatTime } from '../../lib/timestamp.ts';

/**
 * The timer of `timeouts.drain`, which limits a drain and a return alike, and stands still while guests wait for a
 * backup job or a harmed guest. A drain counts from `drainTime`. A return counts from `since`, unless its entry has a `ReturnPause`
 * as its reason, because `drainTime` still has to say how long the node's turn took. Times use the operator's clock.
 */

export type ReturnPause = 'NodeBusy' | 'GuestHarmed';

/** Returns the time from which the timer counts, or undefined while it stands still. */
export function timerStart({ state, reason, since, drainTime }: MaintainedNode): number | undefined {
  if (state === 'Returning') return reason === undefined ? Date.parse(since) : undefined;
  return drainTime === undefined ? undefined : Date.parse(drainTime);
}

export function hasTimedOut(node: MaintainedNode, timeoutMs: number, now: number): boolean {
  return now - (timerStart(node) ?? now) > timeoutMs;
}

/** Stops a return's timer during a pause. Otherwise keeps it running, or starts it at `startTime`. */
export function withReturnTime(
  node: MaintainedNode,
  pause: ReturnPause | false,
  startTime: number,
): MaintainedNode {
  const { reason, ...running } = node;
  if (pause) return { ...node, reason: pause };
  return reason === undefined ? node : { ...running, since: formatTime(startTime) };
}

/** Stops a drain's timer while guests cannot move. Otherwise keeps it running, or starts it at `startTime`. */
export function withDrainTime(node: MaintainedNode, canMove: boolean, startTime: number): MaintainedNode {
  if (canMove && timerStart(node) !== undefined) return node;
  const { drainTime: _, ...stopped } = node;
  return canMove ? { ...node, drainTime: formatTime(startTime) } : stopped;
}
