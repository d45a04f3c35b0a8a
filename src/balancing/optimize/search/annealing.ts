import { sumBy } from '../../../lib/collections.ts';
import { at } from '../problem/typed-arrays.ts';
import {
  type Assignment,
  cloneAssignment,
  copyAssignment,
  currentAssignment,
  mustLeave,
} from '../state/assignment.ts';
import type { AnnealingEffort, Deadlines } from '../state/deadlines.ts';
import { isOverfilledInSum, lacksMemoryInSum } from '../state/full-nodes.ts';
import { totalPenalty } from '../state/load-goal.ts';
import { isBetter, isSatisfied, isWorthwhile, type Score, scoreOf } from '../state/objective.ts';
import type { GreedyState } from './greedy-move.ts';
import { changeAtRandom, movedUnits, type Walk } from './random-change.ts';

/**
 * The initial temperature of each simulated annealing run, as a multiple of the mean migration cost. The two
 * hot runs explore widely, and the final cool run refines the result. For a large cluster, there is only time
 * for the cool run.
 */
const COOL_TEMPERATURE = 0.25;
const RUN_TEMPERATURES = [1, 1, COOL_TEMPERATURE];
/** The final temperature of each run. */
const FINAL_TEMPERATURE = 0.05;
/**
 * The number of random changes to try for each pair of a node and a unit. This budget is divided among the
 * runs.
 */
const CHANGES_PER_PAIR = 2_000;
const MAX_CHANGES = 500_000;
/**
 * The budget of random changes for one plan. Each call of `anneal` may use a fraction of what is left. On full nodes, a
 * plan makes a dozen calls or more, and may use the result of the last call, so each call gets at least `MIN_CHANGES`.
 */
const PLAN_CHANGES = 2_100_000;
const REMAINDER_FRACTION = 1 / 3;
const MIN_CHANGES = 40_000;
/**
 * Above this many pairs of a node and a unit, the budget of a plan that only repairs shrinks in proportion. The greedy
 * search then has many targets to choose from, and a maintenance makes plans for every node.
 */
const FULL_BUDGET_PAIRS = 1_000;
/**
 * Above this many pairs, brief annealing ends once all goals are met. With fewer pairs, annealing is so fast that it
 * goes on to look for cheaper migrations.
 */
const THOROUGH_PAIRS = 250;
/** Before its hot runs, brief annealing tries a cool run for this fraction of the budget. That usually suffices. */
const SHORT_RUN_FRACTION = 0.08;
/** If the budget allows fewer changes per pair than this, only the cool run is made. */
const MIN_CHANGES_FOR_HOT_RUNS = 200;
/** The number of random changes between updates of `Walk.temperature` and `Walk.penaltyPrice`. */
const CHANGES_PER_UPDATE = 100;

/**
 * Improves an assignment of units to nodes in place, by simulated annealing. To escape local optima, it
 * sometimes accepts a change that makes the assignment worse. The probability of doing so decreases during
 * each run.
 */
export function anneal({ assignment: best, held, goal, deadlines }: GreedyState, random: () => number): void {
  const { problem } = best;
  const units = [...problem.units.keys()].filter((unit) => held[unit] !== 1);
  if (units.length === 0 || problem.nodes.length < 2) return;
  if (problem.isFirstAttempt || isHopeless(best)) return;
  const pairCount = units.length * problem.nodes.length;
  const isBrief = problem.annealsBriefly === true && pairCount > THOROUGH_PAIRS;
  const costOf = (unit: number) => at(problem.migrationCost, unit);
  const meanCost = sumBy(units, costOf) / units.length;
  const penaltyPrice = 3 / Math.min(...goal.weight);
  const currentScore = scoreOf(currentAssignment(problem));
  let bestScore = scoreOf(best);
  // No plan can cost less than migrating just the units that must leave their nodes.
  const minCost = sumBy(problem.units.keys(), (unit) => (mustLeave(problem, unit) ? costOf(unit) : 0));
  if (isSatisfied(bestScore) && bestScore.cost <= minCost + 1) return;
  const budget = changeBudget(pairCount, problem.onlyRepairs, deadlines.effort);
  for (const run of scheduleRuns(pairCount, budget, isBrief)) {
    const assignment = cloneAssignment(best);
    const walk: Walk = {
      assignment,
      goal: { ...goal, low: goal.low.slice(), high: goal.high.slice(), level: goal.level.slice() },
      held,
      units,
      moved: movedUnits(assignment, units),
      random,
      unmetPrice: 3 * meanCost,
      penaltyPrice,
      temperature: 0,
    };
    const scoreAfterRun = annealOnce(walk, run, { best, score: bestScore, meanCost, deadlines });
    if (scoreAfterRun === undefined) return;
    bestScore = scoreAfterRun;
    if (isBrief && isSatisfied(bestScore)) return;
    // If the gain so far is too small to justify a plan, further runs are unlikely to help. Skip them to save
    // CPU time, because the operator repeats this search every few minutes.
    if (!run.isShort && !isWorthwhile(bestScore, currentScore, problem)) return;
  }
}

/** Whether the nodes together lack memory, so that no other assignment would improve a repair. */
function isHopeless(assignment: Assignment): boolean {
  const { problem, unmet } = assignment;
  if (problem.annealsBriefly && lacksMemoryInSum(assignment)) return true;
  // If nodes may be overfilled, a tighter packing can still find room for the guests that are still misplaced.
  return isOverfilledInSum(assignment) && (unmet === 0 || problem.waitsForCapacity);
}

interface AnnealingRun {
  /** A multiple of the mean migration cost. */
  readonly initialTemperature: number;
  readonly changes: number;
  /** Whether this is the quick first run of brief annealing. */
  readonly isShort: boolean;
}

interface RunContext {
  /** The best assignment so far, which has this `score`. */
  readonly best: Assignment;
  readonly score: Score;
  readonly meanCost: number;
  readonly deadlines: Deadlines;
}

/** Makes one run, and copies each improvement to `best`. Returns the best score, or undefined once the time is up. */
function annealOnce(
  walk: Walk,
  { initialTemperature, changes }: AnnealingRun,
  context: RunContext,
): Score | undefined {
  const { best, meanCost, deadlines } = context;
  const { assignment, penaltyPrice } = walk;
  let { score } = context;
  for (let change = 0; change < changes; change += 1) {
    if (change % CHANGES_PER_UPDATE === 0) {
      if (deadlines.isStopped()) return undefined;
      deadlines.effort.changes += CHANGES_PER_UPDATE;
      walk.temperature =
        meanCost * initialTemperature * (FINAL_TEMPERATURE / initialTemperature) ** (change / changes);
      // Keep raising `penaltyPrice` while any node's load is outside its desired range.
      walk.penaltyPrice =
        totalPenalty(walk) > 1e-9
          ? walk.penaltyPrice * 1.05
          : Math.max(penaltyPrice / 6, walk.penaltyPrice / 1.05);
    }
    if (!changeAtRandom(walk) || !mayBeBetter(assignment, score)) continue;
    const newScore = scoreOf(assignment);
    if (!isBetter(newScore, score)) continue;
    score = newScore;
    copyAssignment(assignment, best);
  }
  return score;
}

/** Returns the most random changes that the next annealing may try. */
function changeBudget(pairCount: number, onlyRepairs: boolean, effort: AnnealingEffort): number {
  const planShare = Math.max(MIN_CHANGES, (PLAN_CHANGES - effort.changes) * REMAINDER_FRACTION);
  return Math.min(planShare, MAX_CHANGES * (onlyRepairs ? Math.min(1, FULL_BUDGET_PAIRS / pairCount) : 1));
}

/** Divides the budget of random changes among the runs. */
function scheduleRuns(pairCount: number, budget: number, isBrief: boolean): readonly AnnealingRun[] {
  const hasHotRuns = budget / pairCount >= MIN_CHANGES_FOR_HOT_RUNS;
  const temperatures = hasHotRuns ? RUN_TEMPERATURES : [COOL_TEMPERATURE];
  const changes = Math.min(budget, CHANGES_PER_PAIR * pairCount) / temperatures.length;
  const runs = temperatures.map((initialTemperature) => ({ initialTemperature, changes, isShort: false }));
  const shortRun = {
    initialTemperature: COOL_TEMPERATURE,
    changes: budget * SHORT_RUN_FRACTION,
    isShort: true,
  };
  return isBrief && hasHotRuns ? [shortRun, ...runs] : runs;
}

/** Cheaply rules out most assignments before their full score is computed. */
function mayBeBetter({ unmet, cost }: Assignment, best: Score): boolean {
  return unmet < best.unmet || (unmet === best.unmet && (cost < best.cost - 1 || !isSatisfied(best)));
}
