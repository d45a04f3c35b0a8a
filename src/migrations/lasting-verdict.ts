import type { Clock } from '../lib/clock.ts';

/**
 * A finding that ends work for good, such as an approved plan or a return. One reading may be wrong, so the finding
 * counts only once it has lasted (docs/development/decisions/status.md#lasting-verdicts).
 */
export interface LastingVerdict {
  /** When the verdict has lasted long enough, on the monotonic clock. */
  readonly dueAt: number;
  /** The same moment on the wall clock, for messages. */
  readonly dueTime: number;
  readonly hasLasted: boolean;
}

/**
 * Returns the verdict after a reading that supports it. The caller forgets the verdict after any other reading.
 *
 * @param earlier The verdict of the reading before, if that supported it too.
 */
export function confirmVerdict(
  earlier: LastingVerdict | undefined,
  lastingMs: number,
  clock: Clock,
): LastingVerdict {
  const { dueAt, dueTime } = earlier ?? {
    dueAt: clock.monotonic() + lastingMs,
    dueTime: clock.now() + lastingMs,
  };
  return { dueAt, dueTime, hasLasted: clock.monotonic() >= dueAt };
}
