import { sumBy } from '../../../lib/collections.ts';
import { comparedNodeLoad, memoryChanges, mergedMemoryBytes, retainedMemoryBytes } from '../../load/load.ts';
import type { BalanceSettings, Imbalance, Utilization } from '../../model/plan.ts';
import { resourceIndex, slotOf } from '../problem/problem.ts';
import { cpuSpeedOf } from '../problem/resource-load.ts';
import { EPSILON } from '../problem/spread-goals.ts';
import { at } from '../problem/typed-arrays.ts';
import { unitGuests } from '../problem/unit.ts';
import type { Assignment } from './assignment.ts';

/** Returns the spread of a resource. Drained nodes are ignored. */
export function spreadOf({ problem, rated }: Assignment, resource: number): number {
  const { capacity, isCounted, resources } = problem;
  let highest = Number.NEGATIVE_INFINITY;
  let lowest = Number.POSITIVE_INFINITY;
  for (let node = 0; node < isCounted.length; node += 1) {
    if (isCounted[node] !== true) continue;
    const slot = node * resources.length + resource;
    const fraction = at(rated, slot) / at(capacity, slot);
    if (fraction > highest) highest = fraction;
    if (fraction < lowest) lowest = fraction;
  }
  return highest > lowest ? highest - lowest : 0;
}

/** Whether the spreads do not matter, because balance is not a goal or the cluster is idle. */
export function ignoresSpreads(assignment: Assignment): boolean {
  return !assignment.problem.evensOutLoad || isIdle(assignment);
}

/** Whether all nodes except drained ones are below `ignoreBelow` for every resource. */
function isIdle({ problem, used }: Assignment): boolean {
  const { capacity, isCounted, resources, ignoreBelow } = problem;
  if (ignoreBelow === 0) return false;
  const isBelow = (slot: number) => at(used, slot) < ignoreBelow * at(capacity, slot);
  return isCounted.every(
    (counted, node) => !counted || resources.every((_, resource) => isBelow(slotOf(problem, node, resource))),
  );
}

/** Returns the node's utilisation of each resource. */
export function utilizationOf({ problem, used }: Assignment, node: number): readonly number[] {
  return problem.resources.map((_, resource) => {
    const slot = slotOf(problem, node, resource);
    return Math.max(0, at(used, slot)) / at(problem.capacity, slot);
  });
}

/** Returns the node's utilisation. A resource whose weight is 0 has none. */
export function usedSharesOf(assignment: Assignment, node: number): Utilization {
  const fractions = utilizationOf(assignment, node);
  return {
    cpuUsedShare: fractions[resourceIndex(assignment.problem, 'cpu')],
    memoryUsedShare: fractions[resourceIndex(assignment.problem, 'memory')],
  };
}

/** Returns the node's utilisation as a plan reports it. Memory can run out without a weight, so it is always included. */
export function plannedSharesOf(assignment: Assignment, node: number): Utilization {
  const shares = usedSharesOf(assignment, node);
  const { nodes, units, origin } = assignment.problem;
  const own = nodes[node];
  if (shares.memoryUsedShare !== undefined || own === undefined) return shares;
  const moves = units.flatMap((moved, unit) => {
    const place = at(assignment.place, unit);
    const target = place === at(origin, unit) ? undefined : nodes[place]?.name;
    return target === undefined ? [] : unitGuests(moved).map((guest) => ({ guest, target }));
  });
  const usedBytes = comparedNodeLoad(own).memoryBytes + (memoryChanges(moves).get(own.name) ?? 0);
  return { ...shares, memoryUsedShare: Math.max(0, usedBytes) / own.stats.memoryTotalBytes };
}

/** Returns the highest CPU utilisation of any node, or 0 if the weight of CPU is 0. */
export function busiestCpuShare(assignment: Assignment): number {
  return Math.max(
    0,
    ...assignment.problem.nodes.map((_, node) => usedSharesOf(assignment, node).cpuUsedShare ?? 0),
  );
}

/** Returns the imbalance as Optimize measures it: the largest spread of any weighted resource. */
export function spreadImbalance(assignment: Assignment): Imbalance {
  const { problem } = assignment;
  const resources = problem.resources.map(({ name }, each) => ({ name, spread: spreadOf(assignment, each) }));
  const counted = problem.isCounted.filter((counts) => counts).length;
  return {
    value: counted < 2 ? undefined : Math.max(0, ...resources.map(({ spread }) => spread)),
    tolerance: problem.tolerance,
    mean: undefined,
    deviation: undefined,
    resources,
  };
}

/** Returns the imbalance that a plan predicts. Unlike its rating, it counts the pages that a migration separates. */
export function predictedImbalance(assignment: Assignment): Imbalance {
  const { problem, place } = assignment;
  const memory = resourceIndex(problem, 'memory');
  const rated = assignment.rated.slice();
  for (const [unit, moved] of problem.units.entries()) {
    if (memory === -1 || at(place, unit) === at(problem.origin, unit)) continue;
    const slot = slotOf(problem, at(place, unit), memory);
    rated[slot] = at(rated, slot) + sumBy(unitGuests(moved), mergedMemoryBytes);
  }
  return spreadImbalance({ ...assignment, rated });
}

/**
 * Returns the assignment as it is rated if each moved VM is as small as it can be. Only on Proxmox VE 8 does that differ
 * from the usual rating, which counts the most that a VM can need.
 */
export function withSmallestSizes(assignment: Assignment): Assignment {
  const { problem, place } = assignment;
  const memory = resourceIndex(problem, 'memory');
  const rated = assignment.rated.slice();
  for (const [unit, moved] of problem.units.entries()) {
    if (memory === -1 || at(place, unit) === at(problem.origin, unit)) continue;
    const doubtfulBytes = sumBy(
      unitGuests(moved),
      (guest) => retainedMemoryBytes(guest) - mergedMemoryBytes(guest),
    );
    const source = slotOf(problem, at(problem.origin, unit), memory);
    const target = slotOf(problem, at(place, unit), memory);
    rated[source] = at(rated, source) + doubtfulBytes;
    rated[target] = at(rated, target) - doubtfulBytes;
  }
  return { ...assignment, rated };
}

/** Returns the imbalance without the resources that the search ignores, such as CPU under bursty load. */
export function searchedImbalance(assignment: Assignment): Imbalance {
  const all = spreadImbalance(assignment);
  const resources = all.resources.filter((_, position) => !assignment.problem.resources[position]?.isIgnored);
  return { ...all, resources, value: all.value && Math.max(0, ...resources.map(({ spread }) => spread)) };
}

/**
 * Returns the imbalance by which a plan's gain is measured. It leaves out a resource that the plan only keeps
 * within the tolerance, whose spread would otherwise hide the gain in the other resource.
 */
export function pursuedImbalance(assignment: Assignment): Imbalance {
  const searched = searchedImbalance(assignment);
  const uneven = assignment.problem.resources.filter(({ isUneven }) => isUneven).map(({ name }) => name);
  const resources = searched.resources.filter(
    ({ name, spread }) => uneven.includes(name) || spread > searched.tolerance + EPSILON,
  );
  const value = searched.value && Math.max(0, ...resources.map(({ spread }) => spread));
  return { ...searched, resources, value };
}

export function isWithinTolerance({ value, tolerance }: Imbalance): boolean {
  return value === undefined || value <= tolerance + EPSILON;
}

/**
 * A spread up to this fraction of the tolerance counts as well within the tolerance. This distinguishes a
 * burst from slow growth: a slowly growing spread was already close to the tolerance a few minutes before
 * exceeding it.
 */
const WELL_WITHIN_FRACTION = 0.9;

/**
 * Whether the imbalance was well within the tolerance some minutes ago. The guests' earlier loads are
 * attributed to their current nodes.
 */
export function wasWellWithinTolerance(
  present: Assignment,
  settings: Pick<BalanceSettings, 'cpuSpeeds'>,
): boolean {
  const { nodes, resources, tolerance } = present.problem;
  const used = nodes.flatMap((node) => {
    const { busyCpus, memoryBytes } = node.earlier ?? comparedNodeLoad(node);
    return resources.map(({ name }) =>
      name === 'cpu' ? busyCpus * cpuSpeedOf(node.name, settings) : memoryBytes,
    );
  });
  const earlier = searchedImbalance({ ...present, rated: Float64Array.from(used) });
  return isWithinTolerance({ ...earlier, tolerance: WELL_WITHIN_FRACTION * tolerance });
}
