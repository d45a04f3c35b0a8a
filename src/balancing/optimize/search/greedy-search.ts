import { descending } from '../../../lib/collections.ts';
import { resourceIndex } from '../problem/problem.ts';
import { at } from '../problem/typed-arrays.ts';
import {
  brokenSeparation,
  isMisplaced,
  moveUnit,
  unmetChange,
  unpreferredChange,
} from '../state/assignment.ts';
import { countBroken } from '../state/counted-rules.ts';
import { isOverfilledInSum } from '../state/full-nodes.ts';
import { reliefOf } from '../state/load-goal.ts';
import { mayMoveUnit } from '../state/may-move.ts';
import { isTolerable, isWithinTargets } from '../state/objective.ts';
import { placeByFreeingCapacity } from './free-capacity.ts';
import { type GreedyState, makeBestMove, type ScoredMove } from './greedy-move.ts';

/**
 * Improves an assignment of guests to nodes with greedy moves. It moves guests off forbidden nodes, separates
 * guests that must be apart, applies preferred rules and then balances the load. It violates a preferred rule
 * only if that is needed to bring the imbalance within the tolerance.
 */
export function searchGreedily(state: GreedyState): void {
  moveMisplaced(state);
  restoreSeparations(state);
  followPreferences(state);
  const { assignment } = state;
  if (isOverfilledInSum(assignment)) return;
  while (!isWithinTargets(assignment) && !isInterrupted(state)) {
    if (makeBestMove(state)) continue;
    if (isTolerable(assignment) || !makeBestMove({ ...state, mayBreakPreferred: true })) break;
  }
}

/**
 * Whether the search must stop. The timeout applies only after the first move, so that a slow machine still
 * makes progress.
 */
function isInterrupted({ assignment, deadlines }: GreedyState): boolean {
  return deadlines.isStopped() && assignment.cost > 0;
}

/** Moves guests that break preferred rules, one by one. */
function followPreferences(state: GreedyState): void {
  const { assignment, held, deadlines } = state;
  for (const counted of assignment.rules.preferred.rules.filter(({ rule }) => rule.restore)) {
    for (const unit of counted.rule.units) {
      if (deadlines.isStopped() || countBroken(counted) === 0) break;
      if (held[unit] === 1) continue;
      const target = bestTarget(
        state,
        unit,
        (node) => unpreferredChange(assignment, unit, node) < 0 && unmetChange(assignment, unit, node) <= 0,
      );
      if (target !== undefined) moveUnit(assignment, unit, target);
    }
  }
}

/**
 * Moves the units that must leave their nodes. The largest units go first, because they fit on the fewest
 * nodes. Once `placeByFreeingCapacity` has failed for a unit, it is only called for units of at most half
 * that size.
 */
function moveMisplaced(state: GreedyState): void {
  const { assignment, held } = state;
  const { demand } = assignment.problem.memoryBudget;
  const misplaced = [...held.keys()]
    .filter((unit) => held[unit] !== 1 && isMisplaced(assignment, unit))
    .sort(descending((unit) => at(demand, unit)));
  let failedDemandBytes = Number.POSITIVE_INFINITY;
  for (const unit of misplaced) {
    const target = bestTarget(state, unit);
    if (target !== undefined) moveUnit(assignment, unit, target);
    else if (at(demand, unit) <= failedDemandBytes / 2 && !placeByFreeingCapacity(state, unit)) {
      failedDemandBytes = at(demand, unit);
    }
    if (state.deadlines.isStopped()) return;
  }
}

/** Moves the guests of each anti-affinity or Spread rule until the rule is satisfied or no move helps. */
function restoreSeparations(state: GreedyState): void {
  const { assignment, held } = state;
  assignment.problem.rules.separations.rules.forEach(({ restore, units }) => {
    while (restore && !isInterrupted(state)) {
      const crowded = units.filter((unit) => brokenSeparation(assignment, unit) !== undefined);
      const move = bestMoveOf(state, crowded);
      if (move !== undefined) moveUnit(assignment, move.unit, move.target);
      else if (!crowded.some((unit) => held[unit] !== 1 && placeByFreeingCapacity(state, unit))) return;
    }
  });
}

function bestMoveOf(state: GreedyState, units: readonly number[]): ScoredMove | undefined {
  const { assignment, held } = state;
  let best: ScoredMove | undefined;
  for (const unit of units) {
    if (held[unit] === 1) continue;
    const target = bestTarget(state, unit, (node) => unmetChange(assignment, unit, node) < 0);
    if (target === undefined) continue;
    const cost = costAsRelief(state, at(assignment.problem.migrationCost, unit));
    const score = reliefOf(state, unit, target) - cost;
    if (best === undefined || score > best.score) best = { unit, target, score };
  }
  return best;
}

/** Returns the node on which the unit improves the balance most, or harms it least. */
function bestTarget(
  state: GreedyState,
  unit: number,
  isWanted: (target: number) => boolean = () => true,
): number | undefined {
  const { assignment } = state;
  const { problem, place } = assignment;
  let best: number | undefined;
  let bestRelief = Number.NEGATIVE_INFINITY;
  for (let target = 0; target < problem.nodes.length; target += 1) {
    if (target === at(place, unit) || target === at(problem.origin, unit)) continue;
    const relief = reliefOf(state, unit, target);
    if (relief <= bestRelief || !isWanted(target) || !mayMoveUnit(assignment, unit, target)) continue;
    bestRelief = relief;
    best = target;
  }
  return best;
}

/**
 * Converts a migration cost in bytes to the scale of `reliefOf`, so that the two can be compared. The result
 * is the gain of moving that many bytes of memory from an overloaded node to an underloaded one.
 */
function costAsRelief({ assignment, goal }: GreedyState, cost: number): number {
  const memory = resourceIndex(assignment.problem, 'memory');
  return memory === -1 ? 0 : 2 * cost * at(goal.weight, memory);
}
