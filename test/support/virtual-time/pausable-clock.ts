import type { Clock } from '../../../src/lib/clock.ts';

/** A process's view of a clock: while it is paused (SIGSTOP) time goes on, but none of its timers fire. */
export interface PausableClock extends Clock {
  pause(): void;
  /** Fires the overdue timers, in order of their due times. */
  resume(): void;
  /** Sets the wall clock forward or back, without affecting monotonic time. */
  leapWall(milliseconds: number): void;
}

export function createPausableClock(clock: Clock): PausableClock {
  let offset = 0;
  // Set while it is paused.
  let resumed: PromiseWithResolvers<void> | undefined;

  async function onceResumed(timer: Promise<void>, signal?: AbortSignal): Promise<void> {
    await timer;
    await resumed?.promise;
    signal?.throwIfAborted();
  }

  return {
    now: () => clock.now() + offset,
    monotonic: () => clock.monotonic(),
    sleep: (milliseconds, signal) => onceResumed(clock.sleep(milliseconds, signal), signal),
    deadline: (milliseconds, signal) => onceResumed(clock.deadline(milliseconds, signal), signal),
    pause() {
      resumed ??= Promise.withResolvers<void>();
    },
    resume() {
      resumed?.resolve();
      resumed = undefined;
    },
    leapWall(milliseconds) {
      offset += milliseconds;
    },
  };
}
