import { sumBy } from '../../../lib/collections.ts';
import type { FullNode } from '../../model/plan.ts';
import { demandOn, type Problem, resourceIndex, slotOf } from '../problem/problem.ts';
import { EPSILON } from '../problem/spread-goals.ts';
import { at } from '../problem/typed-arrays.ts';
import { type Assignment, isMisplaced, isOnDrainedNode } from './assignment.ts';

/** The number of half percentage points in 100 %. */
export const HALF_POINTS = 200;

/** Rounds an excess of utilisation up to half percentage points. It is 0 if there is no excess. */
export function halfPoints(excess: number): number {
  return excess > EPSILON ? Math.ceil(excess * HALF_POINTS - EPSILON) : 0;
}

/**
 * Returns how far the nodes exceed their usage thresholds (`relieveAbove`), summed over all nodes. The result
 * is in half percentage points, rounded up.
 */
export function overfullOf(assignment: Assignment): number {
  let sum = 0;
  for (let slot = 0; slot < assignment.used.length; slot += 1) {
    sum += overfullWith(assignment, slot, 0);
  }
  return sum;
}

/** Returns how far one resource of one node would exceed its threshold if its usage dropped by `less`. */
function overfullWith(
  { problem: { threshold, capacity }, used }: Assignment,
  slot: number,
  less: number,
): number {
  return halfPoints((at(used, slot) - less - at(threshold, slot)) / at(capacity, slot));
}

/**
 * Returns how much moving a unit off its node would reduce that node's usage above the thresholds. The result
 * is in half percentage points.
 */
export function relievedBy(assignment: Assignment, unit: number): number {
  const { problem, place } = assignment;
  const count = problem.resources.length;
  let sum = 0;
  for (let resource = 0; resource < count; resource += 1) {
    const slot = at(place, unit) * count + resource;
    const amount = demandOn(problem, unit, resource, at(place, unit));
    sum += overfullWith(assignment, slot, 0) - overfullWith(assignment, slot, amount);
  }
  return sum;
}

/**
 * Whether a plan that only repairs has moved more memory to the nodes than they have room for together. Moving
 * further guests can then only shift the excess between them, so the search for such moves is skipped.
 */
export function isOverfilledInSum({ problem, used }: Assignment): boolean {
  const memory = resourceIndex(problem, 'memory');
  if (!problem.onlyRepairs || memory === -1) return false;
  const excessOn = (node: number) => {
    const slot = slotOf(problem, node, memory);
    return problem.mayReceive[node] === true ? at(used, slot) - at(problem.threshold, slot) : 0;
  };
  return sumBy(problem.nodes.keys(), excessOn) > 0;
}

/** Whether the guests that are still on drained nodes need more memory than all other nodes have free together. */
export function lacksMemoryInSum(assignment: Assignment): boolean {
  const { problem, free } = assignment;
  const isLeft = (unit: number) => isMisplaced(assignment, unit) && isOnDrainedNode(problem, unit);
  const needed = sumBy(problem.units.keys(), (unit) =>
    isLeft(unit) ? at(problem.memoryBudget.taken, unit) : 0,
  );
  const freeOn = (node: number) => (problem.mayReceive[node] === true ? Math.max(0, at(free, node)) : 0);
  return needed > sumBy(problem.nodes.keys(), freeOn);
}

/** Returns an entry of `Plan.fullNodes` for each resource in which the node is above its threshold. */
export function fullResources({ problem, used }: Assignment, node: number): readonly FullNode[] {
  const { nodes, resources, threshold, capacity, pressure } = problem;
  return resources.flatMap(({ name: resource }, position) => {
    const slot = slotOf(problem, node, position);
    const usedShare = at(used, slot) / at(capacity, slot);
    const relieveAbove = at(threshold, slot) / at(capacity, slot);
    if (usedShare <= relieveAbove + EPSILON) return [];
    const excess = pressure[slot];
    const why = excess?.needsRelief && { pressure: { share: excess.share, limit: excess.limit } };
    return [{ name: nodes[node]?.name ?? '', resource, usedShare, relieveAbove, ...why }];
  });
}

/**
 * Whether the target node stays within its thresholds after the unit arrives. Always false for a node with
 * excessive pressure stall (PSI) readings.
 */
export function staysWithinThresholds({ problem, used }: Assignment, unit: number, target: number): boolean {
  const { threshold, demand, resources, pressure } = problem;
  const count = resources.length;
  for (let resource = 0; resource < count; resource += 1) {
    const amount = at(demand, unit * count + resource);
    const slot = target * count + resource;
    if (pressure[slot] !== undefined) return false;
    if (resources[resource]?.name === 'cpu' ? problem.allowsCpuExcess : problem.allowsMemoryExcess) continue;
    if (amount > 0 && at(used, slot) + amount > at(threshold, slot)) return false;
  }
  return true;
}

/** Whether the unit's initial node was above a threshold before any move. */
export function isFromFullNode(
  { problem: { threshold, used, origin, resources } }: Assignment,
  unit: number,
): boolean {
  const first = at(origin, unit) * resources.length;
  return resources.some((_, resource) => at(used, first + resource) > at(threshold, first + resource));
}

/** Returns how full the node's memory is if `freeBytes` are available to guests (see `MemoryBudget.free`). */
export function memoryShare({ nodes, memoryBudget }: Problem, node: number, freeBytes: number): number {
  return 1 - (freeBytes + at(memoryBudget.reserved, node)) / (nodes[node]?.stats.memoryTotalBytes ?? 1);
}

/**
 * Returns how far a node with `freeBytes` stays below `Problem.halfway` once the last of the units has arrived, if all
 * its guests grow as they may. The other units have arrived before. The result is negative if the unit does not fit.
 */
export function halfwayRoomBytes(
  problem: Problem,
  node: number,
  freeBytes: number,
  arrivals: readonly number[],
): number {
  const { halfway, memoryBudget, nodes } = problem;
  if (halfway === undefined) return Number.NEGATIVE_INFINITY;
  const growthBytes = at(halfway.nodeGrowth, node) + sumBy(arrivals, (unit) => at(halfway.unitGrowth, unit));
  const leftBytes = freeBytes - at(memoryBudget.demand, arrivals.at(-1) ?? 0) - growthBytes;
  return (halfway.limit - memoryShare(problem, node, leftBytes)) * (nodes[node]?.stats.memoryTotalBytes ?? 0);
}

/**
 * Whether a migration for the load may leave its target with only `freeBytes` available. It must not leave
 * the target nearly out of memory, unless the source or the target was at least as full before the plan.
 */
export function leavesHeadroom(
  problem: Problem,
  { source, target }: { readonly source: number; readonly target: number },
  freeBytes: number,
): boolean {
  const before = (node: number) => memoryShare(problem, node, at(problem.memoryBudget.free, node));
  const after = memoryShare(problem, target, freeBytes);
  return after <= problem.tightMemory || after <= before(source) || after <= before(target);
}
