import { DAY_MS } from '../../../../src/lib/duration.ts';
import { createRandom } from '../../../../src/lib/random.ts';
import { createDice, type Dice } from '../dice.ts';

export const SECOND_MS = 1_000;
export const MINUTE_MS = 60 * SECOND_MS;
export const HOUR_MS = 60 * MINUTE_MS;
const MONTH_MS = 30 * DAY_MS;

/** The dice of one event. */
export interface Chance extends Dice {
  happens(probability: number): boolean;
  /** Returns a log-normal value. `spread` is the standard deviation of its logarithm. */
  around(median: number, spread: number): number;
}

/** The hours of a day, in UTC, from the first until the second. */
export type Hours = readonly [number, number];

export type Calendar = ReturnType<typeof createCalendar>;

/**
 * Schedules a site's events between two times. Each event has its own dice, so that the operator's decisions
 * cannot change which events a seed gives.
 *
 * @param schedule Runs an action at a time.
 */
export function createCalendar(
  { start, end, seed }: { readonly start: number; readonly end: number; readonly seed: number },
  schedule: (time: number, action: () => void) => void,
) {
  const seeds = createRandom(seed);

  function newChance(): Chance {
    const random = createRandom(Math.floor(seeds() * 2 ** 31));
    const normal = () => Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random());
    return {
      ...createDice(random),
      happens: (probability) => random() < probability,
      around: (median, spread) => median * Math.exp(spread * normal()),
    };
  }

  function during(day: number, [from, until]: Hours, action: (chance: Chance) => void): void {
    const chance = newChance();
    schedule(day + Math.round(chance.between(from, until) * HOUR_MS), () => action(chance));
  }

  const days = Array.from({ length: Math.ceil((end - start) / DAY_MS) }, (_, day) => start + day * DAY_MS);
  return {
    newChance,
    during,
    days,
    workdays: days.filter((day) => new Date(day).getUTCDay() % 6 !== 0),
    /** Schedules a Poisson process, whose events all fall within these hours. */
    monthly(count: number, hours: Hours, action: (chance: Chance) => void): void {
      const { between } = newChance();
      const gapMs = () => (-Math.log(1 - between(0, 1)) * MONTH_MS) / count;
      for (let time = start + gapMs(); time < end; time += gapMs())
        during(Math.floor(time / DAY_MS) * DAY_MS, hours, action);
    },
    /** Schedules exactly this many events, at any hour. */
    times(count: number, action: (chance: Chance) => void): void {
      for (let done = 0; done < count; done += 1) during(start, [0, (end - start) / HOUR_MS], action);
    },
  };
}
