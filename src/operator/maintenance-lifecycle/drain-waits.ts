import { type Explanation, type Wait, withOthers } from '../../api/wait.ts';
import { descending } from '../../lib/collections.ts';

/** Puts the waits that need user action first, because the end of a long message is truncated. */
export function stalledFirst<T extends Explanation>(waits: readonly T[]): readonly T[] {
  return waits.toSorted(descending(({ stalled }) => Number(stalled === true)));
}

/** Combines the waits of several nodes into one. */
export function toWaitReason(waits: readonly (Explanation | undefined)[]): Wait | undefined {
  const [first, ...others] = stalledFirst(waits.flatMap((wait) => wait ?? []));
  return first && { ...withOthers(first, others), reason: 'GuestsLeft' };
}
