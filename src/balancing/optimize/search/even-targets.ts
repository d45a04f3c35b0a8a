import { type Migration, migratesAll, reachedBy } from '../order/migration-order.ts';
import type { Problem } from '../problem/problem.ts';
import { EPSILON } from '../problem/spread-goals.ts';
import { at } from '../problem/typed-arrays.ts';
import {
  type Assignment,
  copyAssignment,
  currentAssignment,
  isOnDrainedNode,
  moveUnit,
} from '../state/assignment.ts';
import type { Deadlines } from '../state/deadlines.ts';
import { findLoadGoal } from '../state/load-goal.ts';
import { isAvoided } from '../state/may-move.ts';
import { isBetterIgnoringCost, type Score, scoreOf } from '../state/objective.ts';
import { ignoresSpreads } from '../state/spread.ts';

/**
 * Chooses the targets of a drain, a repair or a relief so that the nodes end up as even as possible. This is
 * needed only if the search does not even out the load, because many targets then have the same score. The
 * same guests migrate as before, and the score never gets worse.
 */
export function withEvenTargets(
  problem: Problem,
  found: readonly Migration[],
  deadlines: Deadlines,
): readonly Migration[] {
  let reached = reachedBy(problem, found);
  if (!ignoresSpreads(reached) && problem.resources.some(({ isUneven }) => isUneven)) return found;
  const { weight } = findLoadGoal(problem);
  const units = found
    .map(({ unit }) => unit)
    .filter((unit, _, all) => all.indexOf(unit) === all.lastIndexOf(unit));
  const start = currentAssignment(problem);
  // There are thousands of attempts, and copying an assignment is much cheaper than building one.
  let attempt = currentAssignment(problem);
  let score = scoreOf(reached);
  let migrations = found;

  const mayGo = (unit: number, target: number) =>
    target !== at(problem.origin, unit) &&
    problem.allowedTargets.allows(unit, target) &&
    (isOnDrainedNode(problem, unit) || !isAvoided(problem, unit, target));

  /** Sends `unit` to `target` if that helps. If `other` is given, it goes the opposite way. */
  function retarget(unit: number, target: number, other?: number): boolean {
    const change = { unit, target, other };
    if (unevennessChange(reached, weight, change) > -EPSILON) return false;
    const source = at(reached.place, unit);
    if (!mayGo(unit, target) || (other !== undefined && !mayGo(other, source))) return false;
    if (worsensScore(reached, score, change)) return false;
    const changed = withChange(migrations, change, source);
    copyAssignment(start, attempt);
    if (!migratesAll(attempt, changed)) return false;
    [migrations, score, reached, attempt] = [changed, scoreOf(attempt), attempt, reached];
    return true;
  }

  for (let hasChanged = true; hasChanged;) {
    hasChanged = false;
    for (const unit of units) {
      if (deadlines.isStopped()) return migrations;
      for (const node of problem.nodes.keys()) if (retarget(unit, node)) hasChanged = true;
      for (const other of units) if (retarget(unit, at(reached.place, other), other)) hasChanged = true;
    }
  }
  return migrations;
}

/** A new target for a unit. If `other` is set, that unit gets the first one's old target in exchange. */
interface Change {
  readonly unit: number;
  readonly target: number;
  readonly other: number | undefined;
}

/** @param source The unit's old target. */
function withChange(migrations: readonly Migration[], { unit, target, other }: Change, source: number) {
  return migrations.map((each) => {
    if (each.unit === unit) return { ...each, target };
    return each.unit === other ? { ...each, target: source } : each;
  });
}

/** Tries the change on `reached`, and undoes it. That is much cheaper than replaying the migrations. */
function worsensScore(reached: Assignment, score: Score, { unit, target, other }: Change): boolean {
  const source = at(reached.place, unit);
  const place = (ofUnit: number, ofOther: number) => {
    moveUnit(reached, unit, ofUnit);
    if (other !== undefined) moveUnit(reached, other, ofOther);
  };
  place(target, source);
  const isWorse = isBetterIgnoringCost(score, scoreOf(reached));
  place(source, target);
  return isWorse;
}

/**
 * Returns how a move or an exchange changes the weighted sum of the nodes' squared utilisations. That sum is
 * lowest if all nodes are equally full.
 */
function unevennessChange(
  { problem, place, rated }: Assignment,
  weight: Float64Array,
  { unit, target, other }: Change,
): number {
  const { capacity } = problem;
  const { size } = problem.rated;
  const source = at(place, unit);
  if (source === target) return 0;
  const count = weight.length;
  let sum = 0;
  for (let resource = 0; resource < count; resource += 1) {
    const returned = other === undefined ? 0 : at(size, other * count + resource);
    const amount = at(size, unit * count + resource) - returned;
    const [from, to] = [source * count + resource, target * count + resource];
    const ofSource = (-amount * (2 * at(rated, from) - amount)) / at(capacity, from);
    const ofTarget = (amount * (2 * at(rated, to) + amount)) / at(capacity, to);
    sum += at(weight, resource) * (ofSource + ofTarget);
  }
  return sum;
}
