import { scaledClock } from '../../../simulator/scaled-clock.ts';
import { type Clock, systemClock } from '../../../src/lib/clock.ts';

/** A clock for simulated clusters that runs faster than real time and can skip ahead. */
export interface LeapingClock extends Clock {
  /** Skips time immediately. Pending sleeps are not woken early. */
  leap(milliseconds: number): void;
}

export function createLeapingClock(speed: number, realTime: Clock = systemClock): LeapingClock {
  const base = scaledClock(realTime, speed);
  let leapt = 0;
  return {
    now: () => base.now() + leapt,
    monotonic: () => base.monotonic() + leapt,
    sleep: base.sleep,
    deadline: base.deadline,
    leap(milliseconds) {
      leapt += milliseconds;
    },
  };
}
