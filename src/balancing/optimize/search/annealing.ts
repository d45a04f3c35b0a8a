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
const COOL = 0.25;
const RUNS = [1, 1, COOL];
/** The final temperature of each run. */
const FINAL_TEMPERATURE = 0.05;
/**
 * The number of random changes to try for each pair of a node and a unit. This budget is divided among the
 * runs.
 */
const CHANGES_PER_PAIR = 2_000;
const MAX_CHANGES = 500_000;
/**
 * The random changes that the annealings of one plan share. Each may use a fraction of what is left. On full nodes a
 * plan anneals a dozen times or more, and the last result may be the one that counts, so each gets a minimum.
 */
const PLAN_CHANGES = 2_100_000;
const REMAINDER_FRACTION = 1 / 3;
const MIN_CHANGES = 40_000;
/**
 * Above this many pairs, the budget of a plan that only repairs shrinks in proportion. The greedy search then has
 * many targets to choose from, and a maintenance makes plans for every node.
 */
const FULL_BUDGET_PAIRS = 1_000;
/**
 * Above this many pairs, brief annealing ends once all goals are met. Below it, annealing is cheap enough to go on for
 * cheaper migrations.
 */
const THOROUGH_PAIRS = 250;
/** Before its hot runs, brief annealing tries a cool run for this fraction of the budget. That usually suffices. */
const SHORT_RUN_FRACTION = 0.08;
/** If the budget allows fewer changes per pair than this, only the cool run is made. */
const MIN_CHANGES_FOR_HOT_RUNS = 200;
/** The number of random changes between updates of `Walk.temperature` and `Walk.penaltyPrice`. */
const STRIDE = 100;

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
  const pairs = units.length * problem.nodes.length;
  const isBrief = problem.annealsBriefly === true && pairs > THOROUGH_PAIRS;
  const costOf = (unit: number) => at(problem.migrationCost, unit);
  const meanCost = sumBy(units, costOf) / units.length;
  const penaltyPrice = 3 / Math.min(...goal.weight);
  const present = scoreOf(currentAssignment(problem));
  let score = scoreOf(best);
  // No plan can cost less than migrating just the units that must leave their nodes.
  const minCost = sumBy(problem.units.keys(), (unit) => (mustLeave(problem, unit) ? costOf(unit) : 0));
  if (isSatisfied(score) && score.cost <= minCost + 1) return;
  const budget = budgetFor(pairs, problem.onlyRepairs, deadlines.effort);
  for (const run of runsFor(pairs, budget, isBrief)) {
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
    const reached = cool(walk, run, { best, score, meanCost, deadlines });
    if (reached === undefined) return;
    score = reached;
    if (isBrief && isSatisfied(score)) return;
    // If the gain so far is too small to justify a plan, further runs are unlikely to help. Skip them to save
    // CPU time, because the operator repeats this search every few minutes.
    if (!run.isShort && !isWorthwhile(score, present, problem)) return;
  }
}

/** Whether the nodes lack memory in sum, so that no other assignment would give a repair a better outcome. */
function isHopeless(assignment: Assignment): boolean {
  const { problem, unmet } = assignment;
  if (problem.annealsBriefly && lacksMemoryInSum(assignment)) return true;
  // If nodes may be overfilled, a tighter packing can still find room for the guests that are left.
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
function cool(
  walk: Walk,
  { initialTemperature, changes }: AnnealingRun,
  context: RunContext,
): Score | undefined {
  const { best, meanCost, deadlines } = context;
  const { assignment, penaltyPrice } = walk;
  let { score } = context;
  for (let change = 0; change < changes; change += 1) {
    if (change % STRIDE === 0) {
      if (deadlines.isStopped()) return undefined;
      deadlines.effort.changes += STRIDE;
      walk.temperature =
        meanCost * initialTemperature * (FINAL_TEMPERATURE / initialTemperature) ** (change / changes);
      // Keep raising `penaltyPrice` while any node's load is outside its desired range.
      walk.penaltyPrice =
        totalPenalty(walk) > 1e-9
          ? walk.penaltyPrice * 1.05
          : Math.max(penaltyPrice / 6, walk.penaltyPrice / 1.05);
    }
    if (!changeAtRandom(walk) || !mayBeBetter(assignment, score)) continue;
    const found = scoreOf(assignment);
    if (!isBetter(found, score)) continue;
    score = found;
    copyAssignment(assignment, best);
  }
  return score;
}

/** Returns the most random changes that the next annealing may try. */
function budgetFor(pairs: number, onlyRepairs: boolean, spent: AnnealingEffort): number {
  const share = Math.max(MIN_CHANGES, (PLAN_CHANGES - spent.changes) * REMAINDER_FRACTION);
  return Math.min(share, MAX_CHANGES * (onlyRepairs ? Math.min(1, FULL_BUDGET_PAIRS / pairs) : 1));
}

/** Divides the budget of random changes among the runs. */
function runsFor(pairs: number, budget: number, isBrief: boolean): readonly AnnealingRun[] {
  const hasHotRuns = budget / pairs >= MIN_CHANGES_FOR_HOT_RUNS;
  const temperatures = hasHotRuns ? RUNS : [COOL];
  const changes = Math.min(budget, CHANGES_PER_PAIR * pairs) / temperatures.length;
  const runs = temperatures.map((initialTemperature) => ({ initialTemperature, changes, isShort: false }));
  const short = { initialTemperature: COOL, changes: budget * SHORT_RUN_FRACTION, isShort: true };
  return isBrief && hasHotRuns ? [short, ...runs] : runs;
}

/** Cheaply rules out most assignments before their full score is computed. */
function mayBeBetter({ unmet, cost }: Assignment, score: Score): boolean {
  return unmet < score.unmet || (unmet === score.unmet && (cost < score.cost - 1 || !isSatisfied(score)));
}
