import type { MaintainedNode } from '../../api/generated/node-maintenance.ts';
import { formatTime } from '../../lib/timestamp.ts';

/**
 * The timer of `timeouts.drain`, which limits a drain and a return alike, and stands still while guests wait for a
 * backup job. A drain counts from `drainTime`. A return counts from `since`, unless its entry has the reason `NodeBusy`,
 * because `drainTime` still has to say how long the node's turn took. Times use the operator's clock.
 */

/** Returns the time from which the timer counts, or undefined while it stands still. */
export function timerStart({ state, reason, since, drainTime }: MaintainedNode): number | undefined {
  if (state === 'Returning') return reason === 'NodeBusy' ? undefined : Date.parse(since);
  return drainTime === undefined ? undefined : Date.parse(drainTime);
}

export function hasTimedOut(node: MaintainedNode, timeoutMs: number, now: number): boolean {
  return now - (timerStart(node) ?? now) > timeoutMs;
}

/** Stops the timer while guests cannot move. Otherwise keeps it running, or starts it at `startTime`. */
export function withDrainTime(node: MaintainedNode, canMove: boolean, startTime: number): MaintainedNode {
  if (canMove && timerStart(node) !== undefined) return node;
  if (node.state === 'Returning') {
    const { reason: _, ...running } = node;
    return canMove ? { ...running, since: formatTime(startTime) } : { ...node, reason: 'NodeBusy' };
  }
  const { drainTime: _, ...stopped } = node;
  return canMove ? { ...node, drainTime: formatTime(startTime) } : stopped;
}
