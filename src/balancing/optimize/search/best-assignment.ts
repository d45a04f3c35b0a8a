import { type Migration, type MigrationOrder, orderMigrations, reachedBy } from '../order/migration-order.ts';
import type { Problem } from '../problem/problem.ts';
import { spentOn } from '../problem/problem.ts';
import { reachableSpread } from '../problem/reachable-spread.ts';
import { type Assignment, currentAssignment, isOnDrainedNode, moveUnit } from '../state/assignment.ts';
import type { Deadlines } from '../state/deadlines.ts';
import { findLoadGoal, totalPenalty } from '../state/load-goal.ts';
import { isBetter, isSatisfied, isWorthwhile, scoreOf } from '../state/objective.ts';
import { withEvenTargets } from './even-targets.ts';
import { holdContainers, withoutNeedlessRestarts } from './needless-restarts.ts';
import { searchRound } from './search-round.ts';
import { redistributeStoppedGuests } from './stopped-guests.ts';

/** The maximum number of search rounds. Each round starts from the result of the previous one. */
const MAX_ROUNDS = 8;

export interface FoundAssignment {
  /** The migrations that lead to the best assignment of guests to nodes, truncated to `maxMigrations`. */
  readonly migrations: readonly Migration[];
  /** The assignment after `migrations`. */
  readonly reached: Assignment;
  /** Whether `migrations` is the complete list. */
  readonly isWhole: boolean;
  /** Whether the search timed out so early that clearly useful migrations may be missing. */
  readonly isPartial: boolean;
  /** The assignment after the complete list of migrations. */
  readonly whole: Assignment;
}

/**
 * Searches for the best assignment and the migrations that lead to it. Returns undefined if it finds no
 * assignment better than the current one. The result should be stable: planning again after these migrations
 * should find nothing to do.
 */
export function findBestAssignment(
  problem: Problem,
  deadlines: Deadlines,
  maxMigrations: number,
): FoundAssignment | undefined {
  const first = searchInRounds(problem, deadlines);
  if (first === undefined) return undefined;
  const { isPartial, ...searched } = withLiveMigrations(problem, first, deadlines);
  const needed = withEvenTargets(problem, searched.migrations, deadlines);
  const reached = reachedBy(searched.reached.problem, needed);
  const found = redistributeStoppedGuests(problem, needed);
  const isWhole = found.length <= maxMigrations && !isPartial && !deadlines.isOver();
  const migrations = isWhole
    ? found
    : truncateMigrations(problem, found, Math.min(found.length, maxMigrations));
  return { migrations, reached: reachedBy(problem, migrations), isWhole, isPartial, whole: reached };
}

type SearchResult = Pick<FoundAssignment, 'migrations' | 'reached' | 'isPartial'>;

/**
 * Tries to replace container migrations, which need a restart, with live migrations of VMs.
 *
 * `searchInRounds` drops container migrations that gain little, so its result may miss `targetSpread`. In
 * that case, the search is repeated up to twice. In the first retry, a running container may move only if it
 * is still in the plan. In the second retry, it may move only if it must leave its node.
 */
function withLiveMigrations(problem: Problem, first: SearchResult, deadlines: Deadlines): SearchResult {
  let best = first;
  let { held } = problem;
  for (const allowed of [first.migrations, []]) {
    if (scoreOf(best.reached).excess === 0 || deadlines.isStopped()) break;
    const stricter = holdContainers(problem, allowed);
    if (stricter.every((value, unit) => value === held[unit])) continue;
    held = stricter;
    const other = searchInRounds({ ...problem, held }, deadlines);
    if (other === undefined) continue;
    const reached = reachedBy(best.reached.problem, other.migrations);
    if (isBetter(scoreOf(reached), scoreOf(best.reached))) best = { ...other, reached };
  }
  return best;
}

function searchInRounds(problem: Problem, deadlines: Deadlines): SearchResult | undefined {
  let isPartial = false;
  let found: readonly Migration[] = [];
  let reached: Assignment | undefined;
  let from = problem;
  for (let round = 0; round < MAX_ROUNDS && !(round > 0 && deadlines.isStopped()); round += 1) {
    const next = searchRound(from, deadlines);
    if (next !== undefined) {
      isPartial = next.isPartial === true;
      found = joinRounds(problem, found, next, deadlines);
      reached = reachedBy({ ...problem, resources: from.resources }, found);
      const before = scoreOf(currentAssignment(from));
      if (isSatisfied(scoreOf(reached)) || !isWorthwhile(scoreOf(next.reached), before, problem)) break;
      from = startingFrom(problem, reached);
    }
    const stricter = withoutUndrained(from);
    // The search is deterministic, so another round from the same start would only repeat this one.
    if ((next?.migrations.length ?? 0) === 0 && stricter === from) break;
    from = stricter;
  }
  if (reached === undefined) return undefined;
  const migrations = withoutNeedlessRestarts(problem, found);
  return { migrations, reached: reachedBy(reached.problem, migrations), isPartial };
}

/**
 * Combines the migrations of two search rounds. If possible, returns migrations that lead directly from the
 * initial assignment to the second round's result. Otherwise concatenates the two lists.
 */
function joinRounds(
  problem: Problem,
  first: readonly Migration[],
  second: MigrationOrder,
  deadlines: Deadlines,
): readonly Migration[] {
  if (first.length === 0) return second.migrations;
  const straight = orderMigrations(problem, second.reached.place, findLoadGoal(problem), deadlines);
  return straight.complete ? straight.migrations : [...first, ...second.migrations];
}

/** Returns the problem with the given assignment as its starting point. */
function startingFrom(problem: Problem, { place, used, rated, free, hidden, room }: Assignment): Problem {
  return {
    ...problem,
    origin: Int16Array.from(place),
    misplaced: problem.misplaced.map((count, unit) => (place[unit] === problem.origin[unit] ? count : 0)),
    memoryBudget: {
      ...problem.memoryBudget,
      free: Float64Array.from(free),
      hidden: problem.memoryBudget.hidden && { ...problem.memoryBudget.hidden, initial: hidden.slice() },
      retained: problem.memoryBudget.retained.map((bytes, unit) =>
        place[unit] === problem.origin[unit] ? bytes : 0,
      ),
    },
    budgets: problem.budgets.map((budget, position) => ({
      ...budget,
      left: Float64Array.from(room[position] ?? []),
      freed: budget.freed.map((_, unit) => spentOn(problem, budget, unit, place[unit] ?? 0)),
    })),
    used: Float64Array.from(used),
    rated: { ...problem.rated, used: Float64Array.from(rated) },
  };
}

/**
 * Recomputes each resource's `targetSpread`, leaving out the load of guests that are still on drained nodes,
 * since those guests may be unable to leave. Returns the same object if nothing changes.
 */
function withoutUndrained(problem: Problem): Problem {
  const { capacity, rated, resources, isCounted, mayReceive, origin } = problem;
  const isUndrained = (unit: number) => isOnDrainedNode(problem, unit);
  if (!problem.units.some((_, unit) => isUndrained(unit))) return problem;
  const stricter = resources.map((resource, position) => {
    const column = (values: Float64Array) => values.filter((_, slot) => slot % resources.length === position);
    const load = {
      capacity: column(capacity),
      used: column(rated.used),
      size: column(rated.size).map((amount, unit) => (isUndrained(unit) ? 0 : amount)),
    };
    const targetSpread = Math.max(resource.wanted, reachableSpread(load, isCounted, mayReceive, origin));
    return { ...resource, targetSpread };
  });
  return stricter.every(({ targetSpread }, position) => targetSpread === resources[position]?.targetSpread)
    ? problem
    : { ...problem, resources: stricter };
}

/**
 * Truncates the migrations to the policy's limit, and drops trailing ones that only prepare for later
 * migrations. If every migration within the limit is preparatory, none is dropped, because otherwise no plan
 * would ever make progress.
 */
function truncateMigrations(
  problem: Problem,
  migrations: readonly Migration[],
  limit: number,
): readonly Migration[] {
  const goal = findLoadGoal(problem);
  const assignment = currentAssignment(problem);
  // The units that are on a temporary node and have to migrate again.
  const unitsOnDetour = new Set<number>();
  const measure = () => [
    assignment.unmet,
    unitsOnDetour.size,
    Math.round(totalPenalty({ assignment, goal }) * 1e9),
  ];
  let length = 0;
  let bestMeasure = measure();
  for (const [position, { unit, target, detour }] of migrations.slice(0, limit).entries()) {
    moveUnit(assignment, unit, target);
    if (detour) unitsOnDetour.add(unit);
    else unitsOnDetour.delete(unit);
    const left = measure();
    const differing = left.findIndex((amount, index) => amount !== bestMeasure[index]);
    if (differing === -1 || (left[differing] ?? 0) > (bestMeasure[differing] ?? 0)) continue;
    length = position + 1;
    bestMeasure = left;
  }
  return migrations.slice(0, length || limit);
}
