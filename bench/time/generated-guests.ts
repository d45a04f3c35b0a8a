import { createRandom } from '../../src/lib/random.ts';
import { burstyTrace } from './bursty-trace.ts';
import { HOUR_STEPS } from './load-profile.ts';
import { stepsOf, type Trace, type TraceGuest } from './trace.ts';

const SHIFT_GUESTS = 150;

/**
 * Generates guests to draw mixes from, with a day of history and one more day. Two thirds are idle apart from
 * bursts, which a migration rarely helps. The others are busy for the same 6 to 24 hours of each day.
 */
export function generatedGuests(seed: number): Pick<Trace, 'guests'> {
  const bursty = burstyTrace(seed, { nodes: 12, hours: 24 });
  const random = createRandom(seed);
  const inShifts = Array.from({ length: SHIFT_GUESTS }, (_, position): TraceGuest => {
    const offsetHours = 24 * random();
    const busyHours = 6 + 18 * random();
    const memoryMiB = (2 + 2 * (position % 4)) * 1_024;
    const cpuPermille = Array.from({ length: stepsOf(bursty) }, (_, step) => {
      const isBusy = (step / HOUR_STEPS + offsetHours) % 24 < busyHours;
      return Math.round((isBusy ? 900 : 50) * (0.8 + 0.2 * random()));
    });
    return {
      cpus: 2 ** (1 + (position % 3)),
      memoryMiB,
      node: 0,
      cpuPermille,
      heldMiB: cpuPermille.map(() => memoryMiB),
    };
  });
  return { guests: [...bursty.guests, ...inShifts] };
}
