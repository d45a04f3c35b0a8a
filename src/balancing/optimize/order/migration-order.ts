import { ascending, sumBy } from '../../../lib/collections.ts';
import type { Resource } from '../../model/plan.ts';
import type { Problem } from '../problem/problem.ts';
import { at } from '../problem/typed-arrays.ts';
import { type Assignment, currentAssignment, moveUnit } from '../state/assignment.ts';
import type { Deadlines } from '../state/deadlines.ts';
import type { LoadGoal } from '../state/load-goal.ts';
import { mayMigrate } from '../state/may-move.ts';
import { createPendingUnits } from './pending-units.ts';

/** The move of a unit between two nodes. The fields are indexes into `Problem.units` and `Problem.nodes`. */
export interface UnitMove {
  readonly unit: number;
  readonly source: number;
  readonly target: number;
}

/** A migration of a plan. */
export interface Migration extends UnitMove {
  /** Whether the target is temporary: the move frees capacity, and the unit migrates again later. */
  readonly detour: boolean;
  /** What the migration is for. It is only set if the nodes' average loads do not explain it. */
  readonly purpose?: { readonly phrase: string; readonly resource: Resource; readonly makesRoom?: boolean };
}

export interface MigrationOrder {
  readonly migrations: readonly Migration[];
  /** The assignment after the migrations. */
  readonly reached: Assignment;
  /** Whether every unit has reached its desired node. */
  readonly complete: boolean;
  /** Whether useful migrations are missing from the list because planning timed out. */
  readonly isPartial?: boolean;
}

/**
 * Orders the migrations that lead to `wanted`, so that no move overfills its target or violates a rule.
 * Migrations off full nodes come first, then those for rules and drains, then those that improve the balance
 * most.
 *
 * If the remaining units block each other, one of them makes a detour via a temporary node. Units that cannot
 * reach their desired node are omitted. A timeout truncates the list, but only after the first migration, so
 * that a huge cluster still gets a plan.
 *
 * @param wanted The desired node of each unit.
 */
export function orderMigrations(
  problem: Problem,
  wanted: Int16Array,
  goal: LoadGoal,
  deadlines: Deadlines,
): MigrationOrder {
  const reached = currentAssignment(problem);
  const migrations: Migration[] = [];
  const waiting = createPendingUnits({ assignment: reached, goal }, wanted);
  let detours = waiting.units.size;
  // Never stop right after a detour, which is useless without the next migration.
  while (waiting.units.size > 0 && (migrations.at(-1)?.detour !== false || !deadlines.isOver())) {
    const next = waiting.next();
    const migration =
      next === undefined
        ? detours > 0 && findDetour(reached, wanted, [...waiting.units.keys()], deadlines)
        : { unit: next, source: at(reached.place, next), target: at(wanted, next), detour: false };
    if (!migration) break;
    if (migration.detour) detours -= 1;
    migrations.push(migration);
    moveUnit(reached, migration.unit, migration.target);
    waiting.migrated(migration.unit, migration.source, migration.target);
  }
  return { migrations, reached, complete: waiting.units.size === 0 };
}

/** Wraps a feasible sequence of moves in a `MigrationOrder`, and marks the detours. */
export function orderOf(migrations: readonly UnitMove[], reached: Assignment): MigrationOrder {
  const isDetour = ({ unit }: UnitMove, position: number) =>
    migrations.slice(position + 1).some((later) => later.unit === unit);
  return {
    migrations: migrations.map((move, position) => ({ ...move, detour: isDetour(move, position) })),
    reached,
    complete: true,
  };
}

/** Returns the cost of the migrations. Unlike `Assignment.cost`, it includes detours. */
export function costOfMoves({ migrationCost }: Problem, migrations: readonly UnitMove[]): number {
  return sumBy(migrations, ({ unit }) => at(migrationCost, unit));
}

/** Returns the assignment after the migrations. */
export function reachedBy(problem: Problem, migrations: readonly UnitMove[]): Assignment {
  const reached = currentAssignment(problem);
  for (const { unit, target } of migrations) moveUnit(reached, unit, target);
  return reached;
}

/** Returns the assignment after the migrations, or undefined if one of the moves is not allowed. */
export function reachedIfPossible(problem: Problem, migrations: readonly UnitMove[]): Assignment | undefined {
  const reached = currentAssignment(problem);
  return migratesAll(reached, migrations) ? reached : undefined;
}

/** Applies the moves to `reached` in place. Stops and returns false at the first move that is not allowed. */
export function migratesAll(reached: Assignment, migrations: readonly UnitMove[]): boolean {
  for (const { unit, target } of migrations) {
    if (!mayMigrate(reached, unit, target)) return false;
    moveUnit(reached, unit, target);
  }
  return true;
}

/** Returns the cheapest detour that lets another unit reach its desired node. */
function findDetour(
  reached: Assignment,
  wanted: Int16Array,
  waiting: readonly number[],
  deadlines: Deadlines,
): Migration | undefined {
  const { problem, place } = reached;
  const byCost = waiting.toSorted(ascending((unit) => at(problem.migrationCost, unit)));
  for (const unit of byCost) {
    if (deadlines.isOver()) return undefined;
    const source = at(place, unit);
    for (let target = 0; target < problem.nodes.length; target += 1) {
      if (target === source || target === at(wanted, unit) || !mayMigrate(reached, unit, target)) continue;
      if (!problem.allowedTargets.allowsFrom(unit, target, at(wanted, unit))) continue;
      moveUnit(reached, unit, target);
      const helps = byCost.some(
        (other) =>
          other !== unit && at(wanted, other) === source && mayMigrate(reached, other, at(wanted, other)),
      );
      moveUnit(reached, unit, source);
      if (helps) return { unit, source, target, detour: true };
    }
  }
  return undefined;
}
