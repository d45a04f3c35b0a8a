import type { Problem } from '../problem/problem.ts';
import { EPSILON } from '../problem/spread-goals.ts';
import { at } from '../problem/typed-arrays.ts';
import type { Assignment } from './assignment.ts';
import { totalViolations } from './counted-rules.ts';
import { HALF_POINTS, halfPoints, overfullOf } from './full-nodes.ts';
import { ignoresSpreads, spreadOf } from './spread.ts';

/**
 * The score of an assignment of guests to nodes. Scores are compared field by field in the order below, and
 * lower is better.
 */
export interface Score {
  /** The number of guests that must leave their node or that break required rules. */
  readonly unmet: number;
  /** How far nodes exceed `relieveAbove`, in half percentage points, rounded up. */
  readonly overfull: number;
  /**
   * How far nodes exceed the overcommit limits and use their committed memory, as the sum of GiB and CPUs. Only migrations for a rule, a
   * drain or a full node can raise this value.
   */
  readonly overcommitted: number;
  /**
   * How far the spreads exceed the tolerance, in half percentage points, rounded up. The value is rounded
   * because a gain of less than half a point is not worth a migration.
   */
  readonly intolerable: number;
  /** The number of guests that break preferred rules. */
  readonly unpreferred: number;
  /** How far the spreads exceed `targetSpread`, in half percentage points, rounded up. */
  readonly excess: number;
  /** The cost of the migrations, in bytes. */
  readonly cost: number;
}

/** The penalty for a spread above `Problem.ceiling`. It outweighs the sum of all spreads. */
const CEILING_PENALTY = 1_000_000;

export function scoreOf(assignment: Assignment): Score {
  const excess = excessOf(assignment);
  return {
    unmet: assignment.unmet,
    overfull: overfullOf(assignment),
    overcommitted: overcommittedOf(assignment),
    intolerable: excess === 0 ? 0 : intolerableOf(assignment),
    unpreferred: totalViolations(assignment.rules.preferred),
    excess,
    cost: assignment.cost,
  };
}

export function isBetter(score: Score, baseline: Score): boolean {
  if (score.unmet !== baseline.unmet) return score.unmet < baseline.unmet;
  if (score.overfull !== baseline.overfull) return score.overfull < baseline.overfull;
  if (score.overcommitted !== baseline.overcommitted) return score.overcommitted < baseline.overcommitted;
  if (score.intolerable !== baseline.intolerable) return score.intolerable < baseline.intolerable;
  if (score.unpreferred !== baseline.unpreferred) return score.unpreferred < baseline.unpreferred;
  if (score.excess !== baseline.excess) return score.excess < baseline.excess;
  return score.cost < baseline.cost - 1;
}

/** Returns the score with the two fields that measure load imbalance set to 0. */
export function withoutBalance(score: Score): Score {
  return { ...score, intolerable: 0, excess: 0 };
}

export function isBetterIgnoringCost(score: Score, baseline: Score): boolean {
  return isBetter({ ...score, cost: 0 }, { ...baseline, cost: 0 });
}

/**
 * Whether the score has improved enough to possibly justify a plan. If only the load balance has improved,
 * the gain must be at least `minimumGain`.
 */
export function isWorthwhile(score: Score, baseline: Score, { minimumGain }: Problem): boolean {
  if (!isBetterIgnoringCost(score, baseline)) return false;
  const improvesConstraints = isBetterIgnoringCost(withoutBalance(score), withoutBalance(baseline));
  // Add 2, because rounding can hide half a percentage point of gain for CPU and another half for memory.
  return improvesConstraints || baseline.excess - score.excess + 2 >= minimumGain * HALF_POINTS;
}

/** Whether all goals are met, so that only the migration cost could still be improved. */
export function isSatisfied({ unmet, overfull, overcommitted, unpreferred, excess }: Score): boolean {
  return unmet + overfull + overcommitted + unpreferred + excess === 0;
}

export function overcommittedOf({
  problem: { isCounted },
  room,
}: Pick<Assignment, 'problem' | 'room'>): number {
  const excessOn = (node: number) =>
    room.reduce((sum, left) => sum + Math.max(0, Math.ceil(-at(left, node) - EPSILON)), 0);
  return isCounted.reduce((sum, counted, node) => (counted ? sum + excessOn(node) : sum), 0);
}

/** Whether no node is too full and no spread exceeds its target. */
export function isWithinTargets(assignment: Assignment): boolean {
  return overfullOf(assignment) === 0 && excessOf(assignment) === 0;
}

/**
 * Whether no node is too full, and every spread is within the tolerance or as low as any plan could get it.
 */
export function isTolerable(assignment: Assignment): boolean {
  return overfullOf(assignment) === 0 && intolerableOf(assignment) === 0;
}

function intolerableOf(assignment: Assignment): number {
  return excessOf(assignment, assignment.problem.tolerance);
}

/** Returns how far the spreads exceed both their `targetSpread` and `accepted`. */
function excessOf(assignment: Assignment, accepted = Number.NEGATIVE_INFINITY): number {
  const { resources, ceiling } = assignment.problem;
  if (ignoresSpreads(assignment)) return 0;
  return resources.reduce((sum, { targetSpread }, resource) => {
    const spread = spreadOf(assignment, resource);
    const beyond = halfPoints(spread - Math.max(targetSpread, accepted));
    return sum + beyond + (beyond > 0 && spread > ceiling + EPSILON ? CEILING_PENALTY : 0);
  }, 0);
}
