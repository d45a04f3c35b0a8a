import { at } from '../problem/typed-arrays.ts';
import { MIGRATION_COST_BYTES } from '../problem/unit.ts';
import { type Assignment, moveUnit, unpreferredChange } from '../state/assignment.ts';
import { type BalancingState, maxReliefOf, penaltyOf, penaltyWith } from '../state/load-goal.ts';
import { mayMoveUnit } from '../state/may-move.ts';
import type { Search } from '../state/search-context.ts';

/** The state of a greedy search. */
export interface GreedyState extends BalancingState {
  readonly search: Search;
  /** 1 for each unit that must keep its assigned node. */
  readonly held: Uint8Array;
  /** Whether moves may break preferred rules, to bring spreads within the tolerance. */
  readonly mayBreakPreferred?: boolean;
}

export interface ScoredMove {
  readonly unit: number;
  readonly target: number;
  /** The move's relief relative to its cost. */
  readonly score: number;
}

/** Less relief than this is a rounding error. */
const RELIEF_EPSILON = 1e-9;

/**
 * Makes the move with the best ratio of relief to cost for the node that is furthest from its goal. If no
 * move helps that node, it tries the next one. Returns false if no move helps any node.
 */
export function makeBestMove(state: GreedyState): boolean {
  const { assignment } = state;
  const penalties = Float64Array.from(assignment.problem.nodes, (_, node) => penaltyOf(state, node));
  const worstFirst = [...penalties.keys()]
    .filter((node) => at(penalties, node) > RELIEF_EPSILON)
    .sort((left, right) => at(penalties, right) - at(penalties, left) || left - right);
  for (const node of worstFirst) {
    const best = bestMoveAt(state, penalties, node);
    if (best === undefined) continue;
    moveUnit(assignment, best.unit, best.target);
    return true;
  }
  return false;
}

/** Returns the best move off a node that is above its goal, or onto a node that is below its goal. */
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
    // There are millions of moves, so skip units whose upper bound cannot beat the best move.
    const most = relief + maxReliefOf(state, unit);
    if (most <= RELIEF_EPSILON || most <= (best?.score ?? 0) * minCost(assignment, unit)) continue;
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
  { problem, used }: Assignment,
  bounds: Float64Array,
  node: number,
  direction: 1 | -1,
): boolean {
  const count = problem.resources.length;
  for (let slot = node * count; slot < (node + 1) * count; slot += 1) {
    if ((at(used, slot) - at(bounds, slot)) * direction > 0) return true;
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
