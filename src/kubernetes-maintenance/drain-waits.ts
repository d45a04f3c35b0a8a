import type { DrainWait } from '../kubernetes-nodes/drain/drain-node.ts';
import { descending } from '../lib/collections.ts';
import type { WaitReason } from '../maintenance/state/obstacles.ts';

/** Puts the waits that need user action first, because the end of a long message is truncated. */
export function stalledFirst<T extends DrainWait>(waits: readonly T[]): readonly T[] {
  return waits.toSorted(descending(({ stalled }) => Number(stalled)));
}

/** Combines the waits of several nodes into one. */
export function toWaitReason(waits: readonly (DrainWait | undefined)[]): WaitReason | undefined {
  const sorted = stalledFirst(waits.flatMap((wait) => wait ?? []));
  const [first] = sorted;
  const message = sorted.map((wait) => wait.message).join(' ');
  return first && { reason: 'GuestsLeft', message, ...(first.stalled && { stalled: true }) };
}
