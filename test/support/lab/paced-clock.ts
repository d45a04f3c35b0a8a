import { type Clock, systemClock } from '../../../src/lib/clock.ts';
import { createLeapingClock, type LeapingClock } from '../virtual-time/leaping-clock.ts';

const TICK_MS = 50;

export interface Pace {
  /** How many times faster than real time the clock runs while nobody is busy. */
  readonly speed: number;
  isBusy(): boolean;
  /** Stops the clock's timer. */
  readonly signal: AbortSignal;
}

/**
 * Returns a clock that runs at real time while its clients are busy, and skips ahead while they wait. A slow
 * operator therefore sees no more time pass during its work than it would on a real cluster.
 */
export function createPacedClock({ speed, isBusy, signal }: Pace, base: Clock = systemClock): LeapingClock {
  const clock = createLeapingClock(1, base);

  async function skipIdleTime(): Promise<never> {
    for (;;) {
      await base.sleep(TICK_MS, signal);
      // A late tick skips no more than a punctual one, because this process was busy itself.
      if (!isBusy()) clock.leap(TICK_MS * (speed - 1));
    }
  }

  skipIdleTime().catch((error: unknown) => {
    if (!signal.aborted) throw error;
  });
  return { ...clock, sleep: (milliseconds, stop) => base.sleep(milliseconds / speed, stop) };
}
