import { HOUR_INTERVALS } from '../../model/cpu-history.ts';
import { HARMLESS_LOAD, SEVERE_LOAD } from '../../model/thresholds.ts';
import { isRestarted, type Problem } from '../problem/problem.ts';
import { at } from '../problem/typed-arrays.ts';
import { MIGRATION_COST_BYTES } from '../problem/unit.ts';
import type { Assignment } from '../state/assignment.ts';
import { memoryShare } from '../state/full-nodes.ts';
import { type CpuUse, latestLoad, type NodeTimeline } from './timeline.ts';

/**
 * Weighs the CPU contention that a migration prevents against the migration's price
 * (docs/development/decisions/load-history.md#cpu-bursts). Contention and prices use the same scale: 1 equals one node
 * spending one five-minute interval at `SEVERE_LOAD`.
 */

/** The weight of an interval by age. Recent load is more likely to continue or return. */
const WEIGHTS = { latest: 8, hour: 2.5, day: 0.5 };

/**
 * The price of migrating a small VM. The migration pays off only if it prevents more contention than this.
 */
export const BASE_PRICE = 4;
/** Copying this many bytes adds one `BASE_PRICE` to a migration's price. */
export const BYTES_PER_BASE_PRICE = 32 * 2 ** 30;
/** The price of the migrations that even out the memory again after a large guest has moved. */
export const FOLLOW_UP_PRICE = 2 * BASE_PRICE;
/**
 * The extra price of restarting a container. It is high, so that only long contention justifies the downtime.
 */
const RESTART_PRICE = 10 * BASE_PRICE;

/**
 * Returns how the node's past contention would have differed with the CPU usage `use` added (`sign` is 1) or
 * removed (`sign` is -1).
 */
export function contentionChange({ day, capacity }: NodeTimeline, use: CpuUse, sign: 1 | -1): number {
  const harmless = HARMLESS_LOAD * capacity;
  const moved = use.day;
  let sum = 0;
  for (let age = 0; age < day.length; age += 1) {
    const before = day[age] ?? 0;
    const after = before + sign * (moved[age] ?? 0);
    if (before <= harmless && after <= harmless) continue;
    const weight = age === 0 ? WEIGHTS.latest : age < HOUR_INTERVALS ? WEIGHTS.hour : WEIGHTS.day;
    sum += weight * (contentionAt(after / capacity) - contentionAt(before / capacity));
  }
  return sum;
}

/**
 * Returns the contention of one interval with the given CPU utilisation. Contention grows quadratically up to
 * `SEVERE_LOAD`. Above that it grows only linearly, so that no single peak dominates.
 */
function contentionAt(load: number): number {
  if (load <= HARMLESS_LOAD) return 0;
  const excess = (load - HARMLESS_LOAD) / (SEVERE_LOAD - HARMLESS_LOAD);
  return excess < 1 ? excess * excess : 2 * excess - 1;
}

/**
 * Memory use has a price from `HARMLESS_MARGIN` below `Problem.tightMemory`, so from 86 % by default. The price
 * grows quadratically, and reaches `SHORTAGE_PRICE` after a further `SHORTAGE_SPAN`.
 */
const HARMLESS_MARGIN = 0.03;
const SHORTAGE_SPAN = 0.04;
const SHORTAGE_PRICE = 5 * BASE_PRICE;

/**
 * Returns how the node's memory shortage changes if the unit arrives (`sign` is 1) or leaves (`sign` is -1),
 * on the scale of contention.
 */
export function shortageChange(
  { problem, free }: Pick<Assignment, 'problem' | 'free'>,
  node: number,
  unit: number,
  sign: 1 | -1,
): number {
  const shortageWith = (bytes: number) => {
    const excess = memoryShare(problem, node, at(free, node) - bytes) - problem.tightMemory + HARMLESS_MARGIN;
    return SHORTAGE_PRICE * (Math.max(0, excess) / SHORTAGE_SPAN) ** 2;
  };
  return shortageWith(sign * at(problem.memoryBudget.taken, unit)) - shortageWith(0);
}

export function migrationPrice(problem: Problem, unit: number): number {
  const bytes = at(problem.migrationCost, unit) - MIGRATION_COST_BYTES;
  return BASE_PRICE * (1 + bytes / BYTES_PER_BASE_PRICE) + (isRestarted(problem, unit) ? RESTART_PRICE : 0);
}

/** Added load is ignored if it is below this fraction of the node's capacity. */
const NEGLIGIBLE_LOAD = 0.005;

/**
 * Whether the target node can take guests with the CPU usage `use`. The node must have capacity for their
 * current load, and their peaks must add less contention than `BASE_PRICE`.
 */
export function absorbsPeaks(use: CpuUse, source: NodeTimeline, target: NodeTimeline): boolean {
  const added = at(use.day, 0) / target.capacity;
  if (added > NEGLIGIBLE_LOAD && latestLoad(target) + added > HARMLESS_LOAD) return false;
  return contentionChange(target, use, 1) + contentionChange(source, use, -1) < BASE_PRICE;
}
