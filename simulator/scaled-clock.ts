import type { Clock } from '../src/lib/clock.ts';

/** Returns a clock that runs `speed` times faster than `base`, starting at the current time of `base`. */
export function scaledClock(base: Clock, speed: number): Clock {
  const wallStart = base.now();
  const monotonicStart = base.monotonic();
  const elapsed = () => (base.monotonic() - monotonicStart) * speed;
  return {
    now: () => wallStart + elapsed(),
    monotonic: elapsed,
    sleep: (milliseconds, signal) => base.sleep(milliseconds / speed, signal),
    deadline: (milliseconds, signal) => base.deadline(milliseconds / speed, signal),
  };
}
