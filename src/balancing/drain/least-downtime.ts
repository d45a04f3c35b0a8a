import { ascending, descending, sumBy } from '../../lib/collections.ts';
import { at } from '../optimize/problem/typed-arrays.ts';
import { type Effort, excessBytes, guestsIn, type Packing, pack, type Room } from './drain-room.ts';

/**
 * Chooses the guests that stay on a drained node so that the others fit
 * (docs/development/decisions/guest-shutdown.md#fewest-shutdowns).
 */

/**
 * What it costs to leave a unit behind, as counts with the most important first. The prices of several units add up.
 * Any difference in one count outweighs all later counts.
 */
export type Price = readonly number[];

export interface Choice {
  /** The units that stay. */
  readonly staying: readonly number[];
  /** Where the others fit. */
  readonly packing: Packing;
}

/** How many targets the search for a cheaper choice may check. That settles small clusters, and takes milliseconds. */
const MAX_CHECKS = 300_000;

/**
 * Returns the cheapest choice that it finds. The result is deterministic, and no unit stays that fits beside the
 * others. No two choices cost the same, so the rest of a drain leads to the same choice as its start.
 */
export function chooseStayingUnits(room: Room, priceOf: (unit: number) => Price): Choice {
  const costs = costsOf(room, priceOf);
  const costOf = (units: readonly number[]) => units.reduce((sum, unit) => sum + (costs.get(unit) ?? 0n), 0n);
  const effort: Effort = { checks: 0 };
  const without = (staying: readonly number[]): Choice | undefined => {
    const gone = new Set(staying);
    const packing = pack(
      room,
      room.units.filter((unit) => !gone.has(unit)),
      effort,
    );
    return packing && { staying, packing };
  };
  const tooLarge = room.units.filter((unit) => pack(room, [unit], effort) === undefined);
  const optional = room.units.filter((unit) => !tooLarge.includes(unit));
  /** Lets every unit move after all that fits, the most expensive first. */
  const trimmed = (choice: Choice): Choice =>
    choice.staying
      .filter((unit) => !tooLarge.includes(unit))
      .sort((one, other) => Number(costOf([other]) - costOf([one])))
      .reduce((best, unit) => without(best.staying.filter((each) => each !== unit)) ?? best, choice);

  const byPrice = optional.toSorted((one, other) => comparePrices(priceOf(one), priceOf(other)));
  let best = trimmed(shortestPrefix(byPrice, (prefix) => without([...tooLarge, ...prefix])));
  let bestCost = costOf(best.staying);
  const optionalCosts = optional.map((unit) => costOf([unit]));
  const cheapest = optionalCosts.reduce((one, other) => (other < one ? other : one), costOf(optional));
  const largest = room.limits.map(({ taken }) => Math.max(1, ...optional.map((unit) => at(taken, unit))));
  const lastCheck = effort.checks + MAX_CHECKS;

  /** Tries `staying`, which costs `cost`, and then its extensions by units from position `first` on. */
  function extend(staying: readonly number[], cost: bigint, excess: readonly number[], first: number): void {
    effort.checks += excess.length;
    const moreUnits = Math.max(0, ...excess.map((bytes, limit) => Math.ceil(bytes / (largest[limit] ?? 1))));
    if (cost + BigInt(moreUnits) * cheapest >= bestCost) return;
    const found = moreUnits === 0 ? without(staying) : undefined;
    if (found) {
      best = trimmed(found);
      bestCost = costOf(best.staying);
      return;
    }
    for (let position = first; position < optional.length && effort.checks <= lastCheck; position += 1) {
      const unit = optional[position] ?? 0;
      const rest = room.limits.map(({ taken }, limit) => (excess[limit] ?? 0) - at(taken, unit));
      extend([...staying, unit], cost + (optionalCosts[position] ?? 0n), rest, position + 1);
    }
  }

  extend(tooLarge, costOf(tooLarge), excessBytes(room, optional), 0);
  return best;
}

/** Finds by bisection how few of the first units have to stay. All of them staying always works. */
function shortestPrefix(
  units: readonly number[],
  attempt: (prefix: readonly number[]) => Choice | undefined,
): Choice {
  let best = attempt(units) ?? { staying: units, packing: new Map() };
  for (let [failing, working] = [-1, units.length]; working - failing > 1;) {
    const middle = Math.floor((failing + working) / 2);
    const found = attempt(units.slice(0, middle));
    if (found) [best, working] = [found, middle];
    else failing = middle;
  }
  return best;
}

function comparePrices(one: Price, other: Price): number {
  return (
    one.map((count, position) => count - (other[position] ?? 0)).find((difference) => difference !== 0) ?? 0
  );
}

/**
 * Turns each price into one number. Among equal prices, a larger unit is cheaper, because it leaves the targets more
 * margin. Configured memory decides that, because it stays the same from one plan to the next.
 */
function costsOf(room: Room, priceOf: (unit: number) => Price): ReadonlyMap<number, bigint> {
  const base = BigInt(1 + sumBy(room.units, (unit) => Math.max(...priceOf(unit))));
  const ranked = room.units
    .toSorted(ascending((unit) => unit))
    .sort(descending((unit) => sumBy(guestsIn(room, [unit]), ({ memoryMaxBytes }) => memoryMaxBytes)));
  return new Map(
    ranked.map((unit, rank) => {
      const price = priceOf(unit).reduce((sum, count) => sum * base + BigInt(count), 0n);
      return [unit, (price << BigInt(ranked.length)) + (1n << BigInt(rank))];
    }),
  );
}
