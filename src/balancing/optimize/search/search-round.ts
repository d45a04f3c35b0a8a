import { createRandom } from '../../../lib/random.ts';
import {
  costOfMoves,
  type MigrationOrder,
  orderMigrations,
  orderOf,
  reachedIfPossible,
} from '../order/migration-order.ts';
import type { Problem } from '../problem/problem.ts';
import { at } from '../problem/typed-arrays.ts';
import { type Assignment, cloneAssignment, currentAssignment, moveUnit } from '../state/assignment.ts';
import type { Deadlines } from '../state/deadlines.ts';
import { isOverfilledInSum, relievedBy } from '../state/full-nodes.ts';
import { findLoadGoal, type LoadGoal, totalPenalty } from '../state/load-goal.ts';
import { mayMoveUnit } from '../state/may-move.ts';
import { isBetter, isBetterIgnoringCost, isSatisfied, type Score, scoreOf } from '../state/objective.ts';
import { spreadOf } from '../state/spread.ts';
import { anneal } from './annealing.ts';
import { beamSearch } from './beam-search.ts';
import { searchExhaustively } from './exhaustive-search.ts';
import type { GreedyState } from './greedy-move.ts';
import { searchGreedily } from './greedy-search.ts';
import { restoreAffinities } from './restore-affinities.ts';

/**
 * The maximum number of attempts in a search round. If a unit cannot reach its desired node, the next attempt
 * treats it as immovable.
 */
const MAX_ATTEMPTS = 4;
/** The seed is fixed, so that the same cluster always gets the same plan. */
const SEED = 0x9e3779b9;

/**
 * Runs one search round and returns its migrations. Returns undefined if they do not improve on the initial
 * assignment of units to nodes.
 */
export function searchRound(original: Problem, deadlines: Deadlines): MigrationOrder | undefined {
  const before = scoreOf(currentAssignment(original));
  if (isSatisfied(before)) return undefined;
  const problem = withCeiling(original);
  const goal = findLoadGoal(problem);
  const order =
    searchExhaustively(problem, goal, deadlines) ??
    withBeamSearchFallback(problem, searchReachable(problem, goal, deadlines), deadlines);
  const helps = isBetterIgnoringCost(scoreOf(order.reached), before);
  return helps || (order.isPartial && isCloser(order.reached, goal)) ? order : undefined;
}

/**
 * Whether the nodes are closer to their desired load ranges in `reached` than they were initially. This
 * detects progress that the score misses: if several nodes are equally busy, relieving just one of them does
 * not lower the imbalance.
 */
function isCloser(reached: Assignment, goal: LoadGoal): boolean {
  const start = currentAssignment(reached.problem);
  return (
    !isBetterIgnoringCost(scoreOf(start), scoreOf(reached)) &&
    totalPenalty({ assignment: reached, goal }) < totalPenalty({ assignment: start, goal })
  );
}

/**
 * Falls back to a beam search if `order` does not complete all drains and satisfy all required rules. The
 * fallback is used only if the problem has guests that must leave their node.
 */
function withBeamSearchFallback(
  problem: Problem,
  order: MigrationOrder,
  deadlines: Deadlines,
): MigrationOrder {
  if (!problem.misplaced.some((count) => count > 0) || order.reached.unmet === 0) return order;
  const other = beamSearch(problem, deadlines);
  return other !== undefined && other.reached.unmet < order.reached.unmet ? other : order;
}

/**
 * Sets `Problem.ceiling` so that no resource becomes more imbalanced than the worst one is now. No ceiling is
 * set if rules or drains require migrations.
 */
function withCeiling(problem: Problem): Problem {
  const start = currentAssignment(problem);
  if (start.unmet > 0) return problem;
  const spreads = problem.resources.map((_, resource) => spreadOf(start, resource));
  return { ...problem, ceiling: Math.max(0, ...spreads) };
}

/**
 * Searches for an assignment that a valid sequence of migrations can reach. If some units cannot reach their
 * desired node, or only by a detour via a temporary node, the search is repeated with those units immovable.
 * If the blocked units have to move for a rule or a drain, the search is first repeated without the
 * `relieveAbove` thresholds.
 */
function searchReachable(original: Problem, goal: LoadGoal, deadlines: Deadlines): MigrationOrder {
  const held = Uint8Array.from(original.held);
  const random = createRandom(SEED);
  let problem = original;
  let best: MigrationOrder | undefined;
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt += 1) {
    const state = { assignment: currentAssignment(problem), goal, held, deadlines };
    const { order: found, wanted } = searchOnce(state, random);
    const order = withoutNeedlessReturns(problem, found);
    if (best === undefined || isBetter(scoreOfOrder(order), scoreOfOrder(best))) best = order;
    if (wanted.unmet < order.reached.unmet && problem === original && !deadlines.isStopped()) {
      const threshold = original.threshold.map(() => Number.POSITIVE_INFINITY);
      problem = { ...original, threshold, pressure: [] };
      continue;
    }
    const outOfReach = [...held.keys()].filter((unit) => found.reached.place[unit] !== wanted.place[unit]);
    const detours = order.migrations.flatMap(({ unit, detour }) => (detour ? [unit] : []));
    if (outOfReach.length + detours.length === 0 || deadlines.isStopped()) break;
    for (const unit of [...outOfReach, ...detours]) held[unit] = 1;
  }
  return best ?? orderOf([], currentAssignment(original));
}

/** Drops the second leg of a detour if the temporary node is as good as the desired one. */
function withoutNeedlessReturns(problem: Problem, order: MigrationOrder): MigrationOrder {
  let best = order;
  for (const { unit } of order.migrations.filter(({ detour }) => detour)) {
    const last = best.migrations.findLastIndex((each) => each.unit === unit);
    const migrations = best.migrations
      .toSpliced(last, 1)
      .map((each) => (each.unit === unit ? { ...each, detour: false } : each));
    const reached = reachedIfPossible(problem, migrations);
    if (reached === undefined) continue;
    const shorter = { ...best, migrations, reached };
    if (isBetter(scoreOfOrder(shorter), scoreOfOrder(best))) best = shorter;
  }
  return best;
}

function scoreOfOrder({ migrations, reached }: MigrationOrder): Score {
  return { ...scoreOf(reached), cost: costOfMoves(reached.problem, migrations) };
}

/** Makes the one migration that relieves full nodes best, if there is any. */
function relieveOne(assignment: Assignment, held: Uint8Array): void {
  const { problem, place } = assignment;
  let bestScore = scoreOf(assignment);
  let best: { readonly unit: number; readonly target: number } | undefined;
  if (bestScore.overfull === 0 || isOverfilledInSum(assignment)) return;
  for (const unit of problem.units.keys()) {
    if (held[unit] === 1 || relievedBy(assignment, unit) === 0) continue;
    const source = at(place, unit);
    for (const target of problem.nodes.keys()) {
      if (target === source || !mayMoveUnit(assignment, unit, target)) continue;
      moveUnit(assignment, unit, target);
      const score = scoreOf(assignment);
      moveUnit(assignment, unit, source);
      if (!isBetter(score, bestScore)) continue;
      bestScore = score;
      best = { unit, target };
    }
  }
  if (best) moveUnit(assignment, best.unit, best.target);
}

/**
 * Runs the greedy search and simulated annealing, then orders the migrations. They may not fully reach
 * `wanted`, the desired assignment.
 */
function searchOnce(state: GreedyState, random: () => number) {
  const { assignment: greedy, goal, held, deadlines } = state;
  // Only the greedy search holds the guests that it has gathered for Affinity rules.
  const gathering = { ...state, held: Uint8Array.from(held) };
  restoreAffinities(gathering);
  searchGreedily(gathering);
  const wasInterrupted = deadlines.isStopped() && !isSatisfied(scoreOf(greedy));
  const best = cloneAssignment(greedy);
  anneal({ ...state, assignment: best }, random);
  // If annealing moved nothing, try to relieve a full node directly. Annealing aims for even loads, so it can
  // miss a move that relieves a full node but makes the loads less even.
  if (best.cost === 0) relieveOne(best, held);
  const orderTo = (wanted: Assignment) => {
    const order = orderMigrations(greedy.problem, wanted.place, goal, deadlines);
    return {
      order: { ...order, isPartial: wasInterrupted || (!order.complete && deadlines.isOver()) },
      wanted,
    };
  };
  const found = orderTo(best);
  if (found.order.complete || deadlines.isOver()) return found;
  // The annealed assignment is unreachable, so try the greedy one. It was built move by move, so a valid
  // migration order is more likely to exist.
  const other = orderTo(greedy);
  return isBetter(scoreOf(other.order.reached), scoreOf(found.order.reached)) ? other : found;
}
