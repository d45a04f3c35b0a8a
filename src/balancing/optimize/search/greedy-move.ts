import { descending } from '../../../lib/collections.ts';
import { at } from '../problem/typed-arrays.ts';
import { MIGRATION_COST_BYTES } from '../problem/unit.ts';
import { type Assignment, moveUnit, unpreferredChange } from '../state/assignment.ts';
import type { Deadlines } from '../state/deadlines.ts';
import { fullResources } from '../state/full-nodes.ts';
import { type BalancingState, maxReliefOf, penaltyOf, penaltyWith } from '../state/load-goal.ts';
import { mayMoveUnit } from '../state/may-move.ts';

/** The state of a greedy search. */
export interface GreedyState extends BalancingState {
  readonly deadlines: Deadlines;
  /** A flag for each unit. 1 means that the unit must keep its assigned node. */
  readonly held: Uint8Array;
  /** Whether moves may violate preferred rules in order to bring the imbalance within the tolerance. */
  readonly mayBreakPreferred?: boolean;
}

export interface ScoredMove {
  readonly unit: number;
  readonly target: number;
  /**
   * The move's relief divided by its cost. Relief measures how much closer the move brings its source and
   * target nodes to their desired load ranges.
   */
  readonly score: number;
}

/** A relief below this value is treated as a rounding error. */
const RELIEF_EPSILON = 1e-9;

/**
 * Picks the node that is furthest from its desired load range, and makes the highest-scoring move onto or off
 * that node. If no move helps that node, the next furthest node is tried. Returns false if no move helps any
 * node. A plan that only repairs considers only the nodes that it has overfilled.
 */
export function makeBestMove(state: GreedyState): boolean {
  const { assignment } = state;
  const penalties = Float64Array.from(assignment.problem.nodes, (_, node) => penaltyOf(state, node));
  const worstFirst = [...penalties.keys()]
    .filter((node) => at(penalties, node) > RELIEF_EPSILON)
    .filter((node) => !assignment.problem.onlyRepairs || fullResources(assignment, node).length > 0)
    .sort(descending((node) => at(penalties, node)));
  for (const node of worstFirst) {
    const best = bestMoveAt(state, penalties, node);
    if (best === undefined) continue;
    moveUnit(assignment, best.unit, best.target);
    return true;
  }
  return false;
}

/** Returns the best move off the node if its load is too high, or onto the node if its load is too low. */
function bestMoveAt(state: GreedyState, penalties: Float64Array, node: number): ScoredMove | undefined {
  const { assignment, goal, held, mayBreakPreferred } = state;
  const { place, problem } = assignment;
  const above = isBeyond(assignment, goal.high, node, 1);
  const below = isBeyond(assignment, goal.low, node, -1);
  const penalty = at(penalties, node);
  let best: ScoredMove | undefined;
  const consider = (unit: number, target: number, relief: number) => {
    if (relief <= RELIEF_EPSILON) return;
    const score = relief / costOf(assignment, unit, target);
    if (score <= (best?.score ?? 0) || !mayMoveUnit(assignment, unit, target)) return;
    if (mayBreakPreferred || unpreferredChange(assignment, unit, target) <= 0) best = { unit, target, score };
  };
  for (let unit = 0; unit < place.length; unit += 1) {
    const source = at(place, unit);
    const leaves = source === node;
    if (held[unit] === 1 || !(leaves ? above : below)) continue;
    const relief = penalty - penaltyWith(state, node, unit, leaves ? -1 : 1);
    if (!leaves && relief <= RELIEF_EPSILON) continue;
    // There are millions of moves, so skip a unit if even its maximum relief cannot beat the best move so
    // far.
    const maxRelief = relief + maxReliefOf(state, unit);
    if (maxRelief <= RELIEF_EPSILON || maxRelief <= (best?.score ?? 0) * minCost(assignment, unit)) continue;
    if (!leaves) {
      consider(unit, node, relief + (at(penalties, source) - penaltyWith(state, source, unit, -1)));
      continue;
    }
    for (let target = 0; target < problem.nodes.length; target += 1) {
      if (target === node) continue;
      consider(unit, target, relief + (at(penalties, target) - penaltyWith(state, target, unit, 1)));
    }
  }
  return best;
}

/** Whether any resource of the node is above (direction 1) or below (direction -1) its bound. */
function isBeyond(
  { problem, rated }: Assignment,
  bounds: Float64Array,
  node: number,
  direction: 1 | -1,
): boolean {
  const count = problem.resources.length;
  for (let slot = node * count; slot < (node + 1) * count; slot += 1) {
    if ((at(rated, slot) - at(bounds, slot)) * direction > 0) return true;
  }
  return false;
}

/**
 * Returns the cost for scoring a move. A unit that has already moved is cheap, because redirecting it or
 * moving it back adds no migration.
 */
function costOf({ problem, place }: Assignment, unit: number, target: number): number {
  const home = at(problem.origin, unit);
  if (target === home) return MIGRATION_COST_BYTES / 16;
  return at(place, unit) === home ? at(problem.migrationCost, unit) : MIGRATION_COST_BYTES / 4;
}

/** Returns a lower bound for the cost of any move of the unit. */
function minCost({ problem, place }: Assignment, unit: number): number {
  const moved = at(place, unit) !== at(problem.origin, unit);
  return moved ? MIGRATION_COST_BYTES / 16 : at(problem.migrationCost, unit);
}
