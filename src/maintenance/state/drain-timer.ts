import type { MaintainedNode } from '../../api/generated/node-maintenance.ts';
import { entryState } from '../../api/node-states.ts';
import { formatTime } from '../../lib/timestamp.ts';

/**
 * The timer of `timeouts.drain`, which limits a drain and a return alike, and stands still while guests wait for a
 * backup job or a harmed guest. A drain counts from `drainTime`. A return has its own `returnTime`, because
 * `drainTime` still has to say how long the node was active. Times use the operator's clock.
 */

export type ReturnPause = 'NodeBusy' | 'GuestHarmed';

/** Returns the time from which the timer counts, or undefined while it stands still. */
export function timerStart(node: MaintainedNode): number | undefined {
  const state = entryState(node);
  if (state === 'Paused') return undefined;
  if (state === 'Returning') return returnTimerStart(node);
  return node.drainTime === undefined ? undefined : Date.parse(node.drainTime);
}

/** Returns when a return's timer last started, even during a pause. A new state and a passed gate start it too. */
export function returnTimerStart({ since, returnTime = since }: MaintainedNode): number {
  return Math.max(Date.parse(since), Date.parse(returnTime));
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
  const { reason: _, ...running } = node;
  if (pause) return { ...node, reason: pause };
  return entryState(node) === 'Paused' ? { ...running, returnTime: formatTime(startTime) } : node;
}

/** Stops a drain's timer while guests cannot move. Otherwise keeps it running, or starts it at `startTime`. */
export function withDrainTime(node: MaintainedNode, canMove: boolean, startTime: number): MaintainedNode {
  if (canMove && timerStart(node) !== undefined) return node;
  const { drainTime: _, ...stopped } = node;
  return canMove ? { ...node, drainTime: formatTime(startTime) } : stopped;
}
