import {
  costOfMoves,
  type MigrationOrder,
  orderMigrations,
  orderOf,
  reachedBy,
  type UnitMove,
} from '../order/migration-order.ts';
import type { Problem } from '../problem/problem.ts';
import { at } from '../problem/typed-arrays.ts';
import { type Assignment, copyAssignment, currentAssignment, moveUnit } from '../state/assignment.ts';
import { countBroken, countRuleMembers, rulesOf } from '../state/counted-rules.ts';
import type { Deadlines } from '../state/deadlines.ts';
import type { LoadGoal } from '../state/load-goal.ts';
import { mayMigrate } from '../state/may-move.ts';
import { isBetter, isSatisfied, scoreOf } from '../state/objective.ts';

/** The exhaustive search is skipped if there are more possible assignments of guests to nodes than this. */
const MAX_ASSIGNMENTS = 20_000;

/** A sequence of migrations from the current assignment to another one. */
interface Path {
  /** The key of the resulting assignment (see `choicesOf`). */
  readonly key: number;
  readonly migrations: readonly UnitMove[];
  /** The cost of all migrations. Unlike `Assignment.cost`, it includes migrations to temporary nodes. */
  readonly cost: number;
}

/**
 * Searches exhaustively for the cheapest migrations to the best reachable assignment. Returns undefined if
 * the cluster is too large. It tries every migration from every assignment, because a greedy choice may use
 * capacity that other guests need.
 */
export function searchExhaustively(
  problem: Problem,
  goal: LoadGoal,
  deadlines: Deadlines,
): MigrationOrder | undefined {
  const start = currentAssignment(problem);
  const choices = choicesOf(start);
  if (choices === undefined) return undefined;
  const reached = currentAssignment(problem);
  let best: Path = { key: 0, migrations: [], cost: 0 };
  let score = scoreOf(start);
  const costs = new Float64Array(MAX_ASSIGNMENTS).fill(Number.POSITIVE_INFINITY);
  costs[best.key] = best.cost;
  const paths = [best];
  // The array is a queue: the loop appends to it while iterating.
  for (const path of paths) {
    if (deadlines.isStopped()) {
      // If nothing was found, return undefined so that the caller falls back to the greedy search. That
      // search finds one migration even after the timeout.
      if (best.migrations.length === 0) return undefined;
      break;
    }
    const { key, migrations, cost } = path;
    if (cost > at(costs, key) || (isSatisfied(score) && cost >= score.cost)) continue;
    copyAssignment(start, reached);
    for (const { unit, target } of migrations) moveUnit(reached, unit, target);
    const found = { ...scoreOf(reached), cost };
    if (isBetter(found, score)) [best, score] = [path, found];
    paths.push(...cheaperExtensions(path, reached, choices, costs));
  }
  const end = reachedBy(problem, best.migrations);
  // Try to reorder the migrations so that the most useful ones come first.
  const order = orderMigrations(problem, end.place, goal, deadlines);
  const isAsCheap = order.complete && costOfMoves(problem, order.migrations) <= best.cost + 1;
  return isAsCheap ? order : orderOf(best.migrations, end);
}

/**
 * Returns the paths that are one migration longer, and the cheapest so far to their assignments. `path` leads to
 * `reached`. `costs` has the lowest known cost by key, and is updated.
 */
function cheaperExtensions(
  { key, migrations, cost }: Path,
  reached: Assignment,
  choices: readonly Choice[],
  costs: Float64Array,
): readonly Path[] {
  const paths: Path[] = [];
  for (const { unit, keys } of choices) {
    const source = at(reached.place, unit);
    const others = key - (keys.get(source) ?? 0);
    const nextCost = cost + at(reached.problem.migrationCost, unit);
    for (const [target, own] of keys) {
      const next = others + own;
      if (nextCost >= at(costs, next)) continue;
      if (!mayMigrate(reached, unit, target)) continue;
      costs[next] = nextCost;
      paths.push({ key: next, migrations: [...migrations, { unit, source, target }], cost: nextCost });
    }
  }
  return paths;
}

/**
 * A unit that has several possible nodes. `keys` maps each node to the number that is added to the
 * assignment's key if the unit is on that node.
 */
interface Choice {
  readonly unit: number;
  readonly keys: ReadonlyMap<number, number>;
}

/**
 * Gives each possible node of each unit a number. Adding up the numbers of the nodes that an assignment
 * chooses yields a unique key for that assignment. The current assignment has the key 0. Returns undefined if
 * there are too many assignments.
 */
function choicesOf(start: Assignment): readonly Choice[] | undefined {
  const { units, nodes, origin, allowedTargets, held } = start.problem;
  const choices: Choice[] = [];
  let assignments = 1;
  for (const unit of units.keys()) {
    if (held[unit] === 1 || isInSatisfiedAffinity(start, unit)) continue;
    const keys = new Map([[at(origin, unit), 0]]);
    for (const node of nodes.keys()) {
      if (!keys.has(node) && allowedTargets.allows(unit, node)) keys.set(node, keys.size * assignments);
    }
    assignments *= keys.size;
    if (assignments > MAX_ASSIGNMENTS) return undefined;
    if (keys.size > 1) choices.push({ unit, keys });
  }
  return choices;
}

/** Whether moving the unit would violate an Affinity rule that is currently satisfied. */
function isInSatisfiedAffinity(start: Assignment, unit: number): boolean {
  return rulesOf(start.rules.affinities, unit).some(
    (counted) =>
      countBroken(counted) === 0 && Math.max(...counted.counts) > countRuleMembers(counted.rule, unit),
  );
}
