import { HOUR_INTERVALS } from '../../model/cpu-history.ts';
import type { Problem } from '../problem/problem.ts';
import { at } from '../problem/typed-arrays.ts';
import { MIGRATION_COST_BYTES } from '../problem/unit.ts';
import { isRestarted } from '../search/needless-restarts.ts';
import { type CpuUse, latestLoad, type NodeTimeline } from './timeline.ts';

/**
 * Weighs the benefit of a migration against its cost (docs/development/decisions/cpu-bursts.md). Both are
 * measured in contended intervals. One contended interval equals a node spending five minutes at
 * `SEVERE_LOAD`.
 */

/** Guests start to wait for CPU time above this load, because a five-minute average hides shorter peaks. */
const HARMLESS_LOAD = 0.8;
const SEVERE_LOAD = 0.95;

/** The weight of an interval by age. Recent load is more likely to continue or return. */
const WEIGHTS = {
  latest: 8,
  hour: 2.5,
  day: 0.5,
};

/** The contention that migrating a small VM must prevent to pay off. */
const BASE_PRICE = 4;
/** Copying this many bytes adds one `BASE_PRICE`. */
export const BYTES_PER_BASE_PRICE = 32 * 2 ** 30;
/** The price of the migrations that even out the memory again after a large guest has moved. */
export const FOLLOW_UP_PRICE = 2 * BASE_PRICE;
/** The price of a container's downtime, which only long contention justifies. */
const RESTART_PRICE = 10 * BASE_PRICE;

/** Returns the change in the node's past contention if these guests are added (1) or removed (-1). */
export function contentionChange({ day, capacity }: NodeTimeline, use: CpuUse, sign: 1 | -1): number {
  let sum = 0;
  for (let age = 0; age < day.length; age += 1) {
    const weight = age === 0 ? WEIGHTS.latest : age < HOUR_INTERVALS ? WEIGHTS.hour : WEIGHTS.day;
    const cpus = at(day, age);
    sum +=
      weight * (contentionAt((cpus + sign * at(use.day, age)) / capacity) - contentionAt(cpus / capacity));
  }
  return sum;
}

/**
 * Returns the contention at a load. It grows quadratically up to `SEVERE_LOAD` and then linearly, so that no
 * single peak dominates.
 */
function contentionAt(load: number): number {
  if (load <= HARMLESS_LOAD) return 0;
  const excess = (load - HARMLESS_LOAD) / (SEVERE_LOAD - HARMLESS_LOAD);
  return excess < 1 ? excess * excess : 2 * excess - 1;
}

/** Returns how much contention the unit's migration must avoid to pay off. */
export function migrationPrice(problem: Problem, unit: number): number {
  const bytes = at(problem.migrationCost, unit) - MIGRATION_COST_BYTES;
  return BASE_PRICE * (1 + bytes / BYTES_PER_BASE_PRICE) + (isRestarted(problem, unit) ? RESTART_PRICE : 0);
}

/** The fraction of a node's capacity below which added load is ignored. */
const NEGLIGIBLE_LOAD = 0.005;

/**
 * Whether the target can take the guests: it has capacity for their present load, and their peaks add less
 * contention than a migration costs.
 */
export function absorbsPeaks(use: CpuUse, source: NodeTimeline, target: NodeTimeline): boolean {
  const added = at(use.day, 0) / target.capacity;
  if (added > NEGLIGIBLE_LOAD && latestLoad(target) + added > HARMLESS_LOAD) return false;
  return contentionChange(target, use, 1) + contentionChange(source, use, -1) < BASE_PRICE;
}
