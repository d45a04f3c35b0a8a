/** Everything that waits or reads the time takes a `Clock`, so that tests never sleep. */
export interface Clock {
  /** Wall clock, milliseconds since the epoch. May jump. */
  now(): number;
  /** Milliseconds since an arbitrary start. Never goes backwards, so always measure elapsed time with it. */
  monotonic(): number;
  /** Resolves after `milliseconds`. Rejects with the signal's reason when that is aborted first. */
  sleep(milliseconds: number, signal?: AbortSignal): Promise<void>;
  /**
   * Like `sleep`, for a timer that runs beside other work, such as a timeout. Abort the signal when that work
   * ends. A test can skip a sleep, because its caller is idle, but it must not skip a deadline.
   */
  deadline(milliseconds: number, signal: AbortSignal): Promise<void>;
}

// Node fires a timer immediately if it is set for longer than this, so longer sleeps are split.
const MAX_TIMER_MS = 2 ** 31 - 1;

export const systemClock: Clock = {
  now: () => Date.now(),
  monotonic: () => performance.now(),
  sleep,
  deadline: sleep,
};

/**
 * Sleeps on a plain timer. Most timers are deadlines that get cancelled, and `node:timers/promises` would
 * capture a stack trace for each of them.
 */
function sleep(milliseconds: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted();
    let timer: NodeJS.Timeout;
    const cancel = () => {
      clearTimeout(timer);
      reject(signal?.reason);
    };
    const finish = () => {
      signal?.removeEventListener('abort', cancel);
      resolve();
    };
    const wait = (remaining: number) => {
      timer =
        remaining > MAX_TIMER_MS
          ? setTimeout(wait, MAX_TIMER_MS, remaining - MAX_TIMER_MS)
          : setTimeout(finish, remaining);
    };
    wait(Math.max(0, milliseconds));
    signal?.addEventListener('abort', cancel, { once: true });
  });
}

/**
 * Whether `time` is less than `maxAgeMs` away from `now` on the same wall clock. A time far in the future is
 * not recent, because an admin may have set the clock back.
 */
export function isRecent(time: number, now: number, maxAgeMs: number): boolean {
  return Math.abs(now - time) < maxAgeMs;
}
