import type { Clock } from '../lib/clock.ts';

/**
 * The time for which a finding has to last before it ends work for good, such as an approved plan or a return. One
 * reading may be wrong (docs/development/decisions/status.md#grace-periods).
 */
export interface GracePeriod {
  /** When the period ends, on the monotonic clock. */
  readonly dueAt: number;
  /** The same moment on the wall clock, for messages. */
  readonly dueTime: number;
  readonly hasEnded: boolean;
}

/**
 * Starts or continues the period after a reading that supports the finding. The caller forgets it after any other reading.
 *
 * @param earlierPeriod The period after the previous reading, if that supported the finding too.
 */
export function continueGracePeriod(
  earlierPeriod: GracePeriod | undefined,
  durationMs: number,
  clock: Clock,
): GracePeriod {
  const { dueAt, dueTime } = earlierPeriod ?? {
    dueAt: clock.monotonic() + durationMs,
    dueTime: clock.now() + durationMs,
  };
  return { dueAt, dueTime, hasEnded: clock.monotonic() >= dueAt };
}
