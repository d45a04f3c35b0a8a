import { sumBy } from '../../../lib/collections.ts';
import { type Problem, slotOf } from '../problem/problem.ts';
import { at } from '../problem/typed-arrays.ts';
import { type Assignment, isOnDrainedNode } from './assignment.ts';

/**
 * The desired load range of each node. For each resource, every node's utilisation should be between `level`
 * and `level + targetSpread`. If all nodes are in that range, no two of them differ by more than
 * `targetSpread`. This lets the search evaluate each node separately.
 */
export interface LoadGoal {
  /** The lowest desired utilisation of each resource. */
  readonly level: Float64Array;
  /** The bounds of the desired usage, by node and resource. They are infinite for drained nodes. */
  readonly low: Float64Array;
  readonly high: Float64Array;
  /** The penalty for each byte or CPU outside the range, by resource. */
  readonly weight: Float64Array;
}

/** Returns the load ranges that can be reached by moving the least load. */
export function findLoadGoal(problem: Problem): LoadGoal {
  const { resources, capacity } = problem;
  const goal: LoadGoal = {
    level: new Float64Array(resources.length),
    low: new Float64Array(capacity.length).fill(Number.NEGATIVE_INFINITY),
    high: new Float64Array(capacity.length).fill(Number.POSITIVE_INFINITY),
    weight: Float64Array.from(
      resources,
      ({ share }, resource) => (0.5 + share) / countedSum(problem, capacity, resource),
    ),
  };
  for (const resource of resources.keys()) findLevel(problem, goal, resource);
  return goal;
}

/** Sets `goal.level` for one resource, and updates each node's range to match. */
export function setLevel(problem: Problem, goal: LoadGoal, resource: number, level: number): void {
  const { resources, capacity, isCounted } = problem;
  const targetSpread = targetSpreadOf(problem, resource);
  goal.level[resource] = level;
  for (let node = 0; node < isCounted.length; node += 1) {
    if (isCounted[node] !== true) continue;
    const slot = node * resources.length + resource;
    const high = highest(problem, slot, level, targetSpread);
    goal.low[slot] = Math.min(high, level * at(capacity, slot));
    goal.high[slot] = high;
  }
}

/**
 * Returns the upper bound of a node's range, capped at the node's usage threshold. The cap can push the bound
 * below `level` only if the node has excessive pressure stall (PSI) readings.
 */
function highest(
  { capacity, threshold, pressure }: Problem,
  slot: number,
  level: number,
  targetSpread: number,
): number {
  const full = at(capacity, slot);
  if (pressure[slot] !== undefined) return Math.min((level + targetSpread) * full, at(threshold, slot));
  return Math.max(level * full, Math.min((level + targetSpread) * full, at(threshold, slot)));
}

const BISECTIONS = 40;

/**
 * Sets `goal.level` so that the nodes above their range have as much surplus load as the nodes below their
 * range lack.
 */
function findLevel(problem: Problem, goal: LoadGoal, resource: number): void {
  const { rated, capacity } = problem;
  const leaving = leavingDemand(problem, resource);
  const average =
    (countedSum(problem, rated.used, resource) + leaving) / countedSum(problem, capacity, resource);
  // Only try ranges that contain the average utilisation, because no other range can hold all nodes.
  let [lower, upper] = [average - targetSpreadOf(problem, resource), average];
  for (let round = 0; round < BISECTIONS; round += 1) {
    const level = (lower + upper) / 2;
    setLevel(problem, goal, resource, level);
    if (surplus(problem, goal, resource) + leaving > 0) lower = level;
    else upper = level;
  }
  setLevel(problem, goal, resource, (lower + upper) / 2);
}

/** Returns the surplus load of the nodes above their range, minus the shortfall of those below it. */
function surplus(
  { isCounted, resources, rated }: Problem,
  { low, high }: LoadGoal,
  resource: number,
): number {
  let sum = 0;
  for (let slot = resource; slot < isCounted.length * resources.length; slot += resources.length) {
    const amount = at(rated.used, slot);
    sum += Math.max(0, amount - at(high, slot)) - Math.max(0, at(low, slot) - amount);
  }
  return sum;
}

/** Returns the load that must move from drained nodes to the others. */
function leavingDemand(problem: Problem, resource: number): number {
  const leaving = [...problem.units.keys()].filter((unit) => isOnDrainedNode(problem, unit));
  return sumBy(leaving, (unit) => at(problem.rated.size, slotOf(problem, unit, resource)));
}

function countedSum(problem: Problem, values: Float64Array, resource: number): number {
  const counted = [...problem.nodes.keys()].filter((node) => problem.isCounted[node]);
  return sumBy(counted, (node) => at(values, slotOf(problem, node, resource)));
}

export function targetSpreadOf({ resources }: Problem, resource: number): number {
  return resources[resource]?.targetSpread ?? 0;
}

/** An assignment of guests to nodes, and the load ranges that it should reach. */
export interface BalancingState {
  readonly assignment: Assignment;
  readonly goal: LoadGoal;
}

/** Returns the node's penalty: how far its load is outside the desired range, summed over all resources. */
export function penaltyOf(
  { assignment: { rated }, goal: { low, high, weight } }: BalancingState,
  node: number,
): number {
  let sum = 0;
  for (let resource = 0; resource < weight.length; resource += 1) {
    const here = node * weight.length + resource;
    sum += outside(rated[here] ?? 0, low[here] ?? 0, high[here] ?? 0) * (weight[resource] ?? 0);
  }
  return sum;
}

/** Returns the sum of the penalties of all nodes. */
export function totalPenalty(balancing: BalancingState): number {
  const { nodes } = balancing.assignment.problem;
  let sum = 0;
  for (let node = 0; node < nodes.length; node += 1) sum += penaltyOf(balancing, node);
  return sum;
}

/**
 * Returns the penalty that a node would have after a unit arrives or leaves. `times` is 1 for an arrival and
 * -1 for a departure.
 */
export function penaltyWith(
  { assignment: { problem, rated }, goal: { low, high, weight } }: BalancingState,
  node: number,
  unit: number,
  times: number,
): number {
  const count = weight.length;
  let sum = 0;
  for (let resource = 0; resource < count; resource += 1) {
    const here = node * count + resource;
    const amount = (rated[here] ?? 0) + times * (problem.rated.size[unit * count + resource] ?? 0);
    sum += outside(amount, low[here] ?? 0, high[here] ?? 0) * (weight[resource] ?? 0);
  }
  return sum;
}

/** Returns the relief of a move: how much it lowers the penalties of source and target together. */
export function reliefOf(balancing: BalancingState, unit: number, target: number): number {
  const source = balancing.assignment.place[unit] ?? 0;
  return (
    penaltyOf(balancing, source) -
    penaltyWith(balancing, source, unit, -1) +
    penaltyOf(balancing, target) -
    penaltyWith(balancing, target, unit, 1)
  );
}

/** Returns an upper bound for how much the unit's arrival or departure can lower one node's penalty. */
export function maxReliefOf({ assignment, goal: { weight } }: BalancingState, unit: number): number {
  const { size } = assignment.problem.rated;
  let sum = 0;
  for (let resource = 0; resource < weight.length; resource += 1) {
    sum += at(size, unit * weight.length + resource) * at(weight, resource);
  }
  return sum;
}

function outside(amount: number, low: number, high: number): number {
  if (amount > high) return amount - high;
  return amount < low ? low - amount : 0;
}
