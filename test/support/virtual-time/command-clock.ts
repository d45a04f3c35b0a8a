import type { Clock } from '../../../src/lib/clock.ts';

/**
 * Returns the clock of a command under test, on which time passes only while the command waits. Deadlines stay
 * on `time`, so none expires because a request was slow in real time.
 *
 * @param wait Is called for each sleep. It lets time pass, and may let more pass to save the command some polls.
 */
export function commandClock(
  { now, monotonic, deadline }: Clock,
  wait: (milliseconds: number) => Promise<unknown>,
): Clock {
  return {
    now,
    monotonic,
    deadline,
    async sleep(milliseconds, signal) {
      signal?.throwIfAborted();
      await wait(milliseconds);
      signal?.throwIfAborted();
    },
  };
}
