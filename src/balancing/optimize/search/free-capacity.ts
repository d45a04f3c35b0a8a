import { maxBy } from '../../../lib/collections.ts';
import { takenOn } from '../problem/problem.ts';
import { at } from '../problem/typed-arrays.ts';
import { type Assignment, cloneAssignment, copyAssignment, moveUnit } from '../state/assignment.ts';
import { isAllowedIgnoringMemory } from '../state/may-move.ts';
import type { GreedyState } from './greedy-move.ts';

/** Amounts of memory below this value are treated as rounding errors. */
const MIN_BYTES = 2 ** 20;

/** Moves other guests out of the way to place a unit that has to move but fits on no node. */
export function placeByFreeingCapacity(state: GreedyState, unit: number): boolean {
  const target = targetWithMostMemory(state.assignment, unit);
  return target !== undefined && gatherByFreeingCapacity(state, [unit], target);
}

/**
 * Moves units to a target that lacks memory for them, then moves other units until everything fits. This
 * helps if free memory is fragmented across nodes. Reverts all moves and returns false if the units cannot be
 * made to fit, or if the result neither fixes a rule violation nor advances a drain.
 */
export function gatherByFreeingCapacity(
  state: GreedyState,
  units: readonly number[],
  target: number,
): boolean {
  const { assignment, deadlines } = state;
  const before = cloneAssignment(assignment);
  for (const unit of units) moveUnit(assignment, unit, target);
  while (!deadlines.isStopped()) {
    const crowded = mostCrowdedNode(assignment);
    if (crowded === undefined && assignment.unmet < before.unmet) return true;
    if (crowded === undefined) break;
    const best = bestExchange(state, crowded);
    if (best === undefined) break;
    moveUnit(assignment, best.unit, best.target);
    if (best.partner !== undefined) moveUnit(assignment, best.partner, crowded);
  }
  copyAssignment(before, assignment);
  return false;
}

function targetWithMostMemory(assignment: Assignment, unit: number): number | undefined {
  const { problem, free, place } = assignment;
  const demand = at(problem.memoryBudget.taken, unit);
  let [best, most, total] = [-1, Number.NEGATIVE_INFINITY, 0];
  for (let node = 0; node < problem.nodes.length; node += 1) {
    const available = at(free, node);
    if (problem.mayReceive[node] === true) total += Math.max(0, available);
    if (node === at(place, unit) || available <= most || !isAllowedIgnoringMemory(assignment, unit, node))
      continue;
    [best, most] = [node, available];
  }
  return best === -1 || total < demand ? undefined : best;
}

/** Returns by how many bytes the arriving guests exceed the node's available memory. */
function memoryDeficitBytes({ problem, free }: Assignment, node: number): number {
  return Math.min(0, at(problem.memoryBudget.free, node)) - at(free, node);
}

function mostCrowdedNode(assignment: Assignment): number | undefined {
  const deficitOf = (node: number) => memoryDeficitBytes(assignment, node);
  const crowded = maxBy(assignment.free.keys(), deficitOf);
  return crowded !== undefined && deficitOf(crowded) > MIN_BYTES ? crowded : undefined;
}

/** A unit's move off a node that is short of memory. A smaller `partner` unit may move the opposite way. */
interface Exchange {
  readonly unit: number;
  readonly target: number;
  readonly partner: number | undefined;
}

/**
 * Returns the exchange that reduces the memory shortage of the `crowded` node most, relative to its cost. It lowers the
 * sum of all nodes' shortages by at least `MIN_BYTES`, so a series of exchanges ends.
 */
function bestExchange({ assignment, held }: GreedyState, crowded: number): Exchange | undefined {
  const { problem, free, place } = assignment;
  // A guest may free less on its initial node than it takes on another, so each node has an amount of its own.
  const netBytesOn = (node: number, unit: number, partner: number | undefined) =>
    takenOn(problem, unit, node) - (partner === undefined ? 0 : takenOn(problem, partner, node));
  const deficitBytes = memoryDeficitBytes(assignment, crowded);
  let best: Exchange | undefined;
  let most = 0;
  const consider = (unit: number, target: number, partner: number | undefined) => {
    const overflowBytes = Math.max(0, netBytesOn(target, unit, partner) - Math.max(0, at(free, target)));
    const relief = Math.min(netBytesOn(crowded, unit, partner), deficitBytes) - overflowBytes;
    if (relief < MIN_BYTES) return;
    const cost = addedCost(assignment, unit) + (partner === undefined ? 0 : addedCost(assignment, partner));
    if (relief / cost <= most || !isAllowedIgnoringMemory(assignment, unit, target)) return;
    if (partner !== undefined && !isAllowedIgnoringMemory(assignment, partner, crowded)) return;
    best = { unit, target, partner };
    most = relief / cost;
  };
  for (let unit = 0; unit < place.length; unit += 1) {
    if (at(place, unit) !== crowded || held[unit] === 1) continue;
    for (let target = 0; target < problem.nodes.length; target += 1) {
      if (target !== crowded) consider(unit, target, undefined);
    }
    for (let partner = 0; partner < place.length; partner += 1) {
      const target = at(place, partner);
      if (target !== crowded && held[partner] !== 1) consider(unit, target, partner);
    }
  }
  return best;
}

/**
 * Returns the cost of moving the unit. The cost is lower if the search has already moved the unit, because
 * changing its target adds no migration to the plan.
 */
function addedCost({ problem, place }: Assignment, unit: number): number {
  const cost = at(problem.migrationCost, unit);
  return at(place, unit) === at(problem.origin, unit) ? cost : cost / 4;
}
