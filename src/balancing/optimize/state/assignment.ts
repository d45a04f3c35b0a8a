import { hiddenBytesOn, initialTally, tallyArrival } from '../problem/hidden-budget.ts';
import { demandOn, type Problem, spentOn, takenOn } from '../problem/problem.ts';
import type { Rule, Rules } from '../problem/rules.ts';
import { at } from '../problem/typed-arrays.ts';
import {
  type CountedRules,
  countRules,
  hasTooMany,
  moveGuests,
  rulesOf,
  totalViolationChange,
  totalViolations,
} from './counted-rules.ts';

/**
 * A mapping of every unit to a node, with the resulting node loads and guest counts per rule. `moveUnit`
 * updates an assignment in place.
 */
export interface Assignment {
  readonly problem: Problem;
  /** The node of each unit. */
  readonly place: Int16Array;
  /** The usage by node and resource, laid out like `Problem.used`. */
  readonly used: Float64Array;
  /** The usage by which the spread is rated, like `Problem.rated`. */
  readonly rated: Float64Array;
  /** The memory available to guests on each node, like `MemoryBudget.free`. */
  readonly free: Float64Array;
  /** The tally of `MemoryBudget.hidden`. */
  readonly hidden: Float64Array;
  /** What each node has left of each budget in `Problem.budgets`. */
  readonly room: readonly Float64Array[];
  /** For each rule in `Problem.rules`, the number of its guests on each node or in each failure domain. */
  readonly rules: Readonly<Record<keyof Rules, CountedRules>>;
  /** The total migration cost of all units that have left their initial node, in bytes. */
  cost: number;
  /** The number of guests that still must leave their node or that break required rules. */
  unmet: number;
}

/** Returns the assignment before any move. */
export function currentAssignment(problem: Problem): Assignment {
  const { origin, memoryBudget, misplaced } = problem;
  const rules = {
    separations: countRules(problem.rules.separations, origin),
    affinities: countRules(problem.rules.affinities, origin),
    preferred: countRules(problem.rules.preferred, origin),
  };
  return {
    problem,
    place: origin.slice(),
    used: problem.used.slice(),
    rated: problem.rated.used.slice(),
    free: memoryBudget.free.slice(),
    hidden: initialTally(memoryBudget.hidden),
    room: problem.budgets.map(({ left }) => left.slice()),
    rules,
    cost: 0,
    unmet:
      misplaced.reduce((sum, count) => sum + count, 0) +
      totalViolations(rules.separations) +
      totalViolations(rules.affinities),
  };
}

/** Makes `target` equal to `source`. */
export function copyAssignment(source: Assignment, target: Assignment): void {
  target.place.set(source.place);
  target.used.set(source.used);
  target.rated.set(source.rated);
  target.free.set(source.free);
  target.hidden.set(source.hidden);
  for (const [budget, left] of source.room.entries()) target.room[budget]?.set(left);
  copyCounts(source.rules.separations, target.rules.separations);
  copyCounts(source.rules.affinities, target.rules.affinities);
  copyCounts(source.rules.preferred, target.rules.preferred);
  target.cost = source.cost;
  target.unmet = source.unmet;
}

function copyCounts(source: CountedRules, target: CountedRules): void {
  source.rules.forEach(({ counts }, rule) => {
    target.rules[rule]?.counts.set(counts);
  });
}

export function cloneAssignment(source: Assignment): Assignment {
  const target = currentAssignment(source.problem);
  copyAssignment(source, target);
  return target;
}

export function moveUnit(assignment: Assignment, unit: number, target: number): void {
  const { problem, place, used, rated, free, rules } = assignment;
  const source = place[unit] ?? 0;
  if (source === target) return;
  assignment.unmet += unmetChange(assignment, unit, target);
  place[unit] = target;
  const count = problem.resources.length;
  for (let resource = 0; resource < count; resource += 1) {
    add(used, target * count + resource, demandOn(problem, unit, resource, target));
    add(used, source * count + resource, -demandOn(problem, unit, resource, source));
    const size = problem.rated.size[unit * count + resource] ?? 0;
    shift(rated, size, target * count + resource, source * count + resource);
  }
  add(free, source, takenOn(problem, unit, source));
  add(free, target, -takenOn(problem, unit, target));
  for (let position = 0; position < problem.budgets.length; position += 1) {
    const budget = problem.budgets[position];
    const left = assignment.room[position];
    if (budget === undefined || left === undefined) continue;
    add(left, source, spentOn(problem, budget, unit, source));
    add(left, target, -spentOn(problem, budget, unit, target));
  }
  moveGuests(rules.separations, unit, source, target);
  moveGuests(rules.affinities, unit, source, target);
  moveGuests(rules.preferred, unit, source, target);
  const home = problem.origin[unit] ?? 0;
  if (source === home) assignment.cost += problem.migrationCost[unit] ?? 0;
  else tallyArrival(problem.memoryBudget.hidden, assignment.hidden, unit, source, -1);
  if (target === home) assignment.cost -= problem.migrationCost[unit] ?? 0;
  else tallyArrival(problem.memoryBudget.hidden, assignment.hidden, unit, target, 1);
}

/**
 * Returns the least of `free` that the node has to keep. Its arrivals' hidden memory must fit, and a shortage
 * that the node had before must not grow.
 */
export function leastFreeBytes({ problem, hidden: tally }: Assignment, node: number): number {
  const { free, reserved, hidden } = problem.memoryBudget;
  if (hidden === undefined) return Math.min(0, at(free, node));
  const keptBytes = (each: Float64Array) =>
    Math.max(0, hiddenBytesOn(hidden, each, node) - at(reserved, node));
  return keptBytes(tally) + Math.min(0, at(free, node) - keptBytes(hidden.initial));
}

function shift(values: Float64Array, amount: number, to: number, from: number): void {
  add(values, to, amount);
  add(values, from, -amount);
}

function add(values: Float64Array, position: number, amount: number): void {
  values[position] = (values[position] ?? 0) + amount;
}

/** Returns the change in `unmet` if the unit moves to the target. */
export function unmetChange({ problem, place, rules }: Assignment, unit: number, target: number): number {
  const source = place[unit] ?? 0;
  if (source === target) return 0;
  const home = problem.origin[unit] ?? 0;
  return (
    (Number(target === home) - Number(source === home)) * (problem.misplaced[unit] ?? 0) +
    totalViolationChange(rules.separations, unit, source, target) +
    totalViolationChange(rules.affinities, unit, source, target)
  );
}

/**
 * Returns how moving the unit to the target would change the number of guests that violate preferred rules.
 */
export function unpreferredChange({ place, rules }: Assignment, unit: number, target: number): number {
  return totalViolationChange(rules.preferred, unit, place[unit] ?? 0, target);
}

/** Whether the unit is still on the node that it must leave. */
export function isMisplaced({ problem, place }: Assignment, unit: number): boolean {
  return mustLeave(problem, unit) && at(place, unit) === at(problem.origin, unit);
}

/** Whether the unit must leave its initial node. */
export function mustLeave({ misplaced }: Problem, unit: number): boolean {
  return at(misplaced, unit) > 0;
}

/** Whether the unit must leave its initial node because that node is drained. */
export function isOnDrainedNode(problem: Problem, unit: number): boolean {
  return mustLeave(problem, unit) && problem.isCounted[at(problem.origin, unit)] !== true;
}

/**
 * Returns an anti-affinity or Spread rule of the unit that has too many guests on the unit's node or in its
 * failure domain. Only rules that the search should fix (`Rule.restore`) are considered.
 */
export function brokenSeparation(assignment: Assignment, unit: number): Rule | undefined {
  const node = at(assignment.place, unit);
  return rulesOf(assignment.rules.separations, unit).find(
    (counted) => counted.rule.restore && hasTooMany(counted, node),
  )?.rule;
}
