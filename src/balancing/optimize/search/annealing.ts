import { at } from '../problem/typed-arrays.ts';
import { type Assignment, cloneAssignment, copyAssignment, currentAssignment } from '../state/assignment.ts';
import type { LoadGoal } from '../state/load-goal.ts';
import { totalPenalty } from '../state/load-goal.ts';
import { isBetter, isSatisfied, isWorthwhile, type Score, scoreOf } from '../state/objective.ts';
import type { Search } from '../state/search-context.ts';
import { changeAtRandom, movedUnits, type Walk } from './random-change.ts';

/**
 * The initial temperature of each run, as a multiple of the mean migration cost. Hot runs find a promising
 * region, and the cool run refines the result. A large cluster only has time for the cool run.
 */
const RUNS = [1, 1, 0.25];
const COOL_RUN = [0.25];
/** The final temperature of each run. */
const FINAL_TEMPERATURE = 0.05;
/** The budget of random changes for each unit-node pair, shared by all runs. */
const CHANGES_PER_PAIR = 2_000;
const MAX_CHANGES = 500_000;
/** If the budget allows fewer changes per pair than this, only the cool run is made. */
const MIN_CHANGES_FOR_HOT_RUNS = 200;
/** The number of changes between updates of the temperature and the penalty price. */
const STRIDE = 100;

/**
 * Improves an assignment in place by simulated annealing. It accepts some random changes for the worse, with
 * decreasing probability, to escape local optima.
 *
 * @param held 1 for each unit that must keep its assigned node.
 */
export function anneal(best: Assignment, held: Uint8Array, goal: LoadGoal, search: Search): void {
  const { problem } = best;
  const units = [...problem.units.keys()].filter((unit) => held[unit] !== 1);
  if (units.length === 0 || problem.nodes.length < 2) return;
  const pairs = units.length * problem.nodes.length;
  const runs = MAX_CHANGES / pairs < MIN_CHANGES_FOR_HOT_RUNS ? COOL_RUN : RUNS;
  const changes = Math.min(MAX_CHANGES, CHANGES_PER_PAIR * pairs) / runs.length;
  const meanCost = units.reduce((sum, unit) => sum + at(problem.migrationCost, unit), 0) / units.length;
  const penaltyPrice = 3 / Math.min(...goal.weight);
  const present = scoreOf(currentAssignment(problem));
  let score = scoreOf(best);
  // The cost of moving the units that must leave their nodes is a lower bound for any plan.
  const least = problem.misplaced.reduce(
    (sum, count, unit) => (count > 0 ? sum + at(problem.migrationCost, unit) : sum),
    0,
  );
  if (isSatisfied(score) && score.cost <= least + 1) return;
  for (const initialTemperature of runs) {
    const assignment = cloneAssignment(best);
    const walk: Walk = {
      assignment,
      goal: { ...goal, low: goal.low.slice(), high: goal.high.slice(), level: goal.level.slice() },
      held,
      units,
      moved: movedUnits(assignment, units),
      random: search.random,
      unmetPrice: 3 * meanCost,
      penaltyPrice,
      temperature: 0,
    };
    for (let change = 0; change < changes; change += 1) {
      if (change % STRIDE === 0) {
        if (search.isStopped()) return;
        walk.temperature =
          meanCost * initialTemperature * (FINAL_TEMPERATURE / initialTemperature) ** (change / changes);
        // The price of loads outside the goal rises until all loads are within it.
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
    // The gain is too small for a plan, so further runs are unlikely to help. Stop early, because the
    // operator repeats this search every few minutes.
    if (!isWorthwhile(score, present, problem)) return;
  }
}

/** Cheaply rules out most assignments before their full score is computed. */
function mayBeBetter({ unmet, cost }: Assignment, score: Score): boolean {
  return unmet < score.unmet || (unmet === score.unmet && (cost < score.cost - 1 || !isSatisfied(score)));
}
