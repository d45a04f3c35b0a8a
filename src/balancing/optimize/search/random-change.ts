import type { UnitMove } from '../order/migration-order.ts';
import { at } from '../problem/typed-arrays.ts';
import { type Assignment, moveUnit, unmetChange, unpreferredChange } from '../state/assignment.ts';
import { type LoadGoal, reliefOf, setLevel, targetSpreadOf, totalPenalty } from '../state/load-goal.ts';
import { mayMoveUnit } from '../state/may-move.ts';

/**
 * The probabilities that a random change is a `changeLevel` or a `swap`. The remaining changes move a
 * single unit.
 */
const LEVEL_CHANGE_PROBABILITY = 0.02;
const SWAP_PROBABILITY = 0.3;
/** The probability of moving all guests of an Affinity rule to one node, if any such rule is violated. */
const GATHER_PROBABILITY = 0.1;
/** The probability of drawing among the units that have already moved. They are few, and the plan's cost depends on them. */
const MOVED_UNIT_PROBABILITY = 0.5;
/** The probability that a moved unit is tried on its initial node, which saves a migration. */
const RETURN_PROBABILITY = 0.4;
/** The probability that a swap trades a large unit for several small ones. */
const GROUP_SWAP_PROBABILITY = 0.5;
/** The width of the range from which a level's shift is drawn, as a fraction of the target spread. */
const LEVEL_SHIFT_RANGE = 0.5;

/**
 * The state of a random walk over assignments of units to nodes. Prices weigh other goals against the
 * migration cost, so they are in bytes too.
 */
export interface Walk {
  readonly assignment: Assignment;
  /**
   * The desired load range of each node. The walk also shifts the ranges up and down, because the best
   * `level` is not known in advance.
   */
  readonly goal: LoadGoal;
  /** A flag for each unit. 1 means that the unit must keep its assigned node. */
  readonly held: Uint8Array;
  /** The units that may move. `moved` lists those that have left their initial node. */
  readonly units: readonly number[];
  readonly moved: ReturnType<typeof movedUnits>;
  /** Returns a pseudo-random number in [0, 1). */
  readonly random: () => number;
  /** The price of a guest that breaks a rule or must leave its node. */
  readonly unmetPrice: number;
  /** The factor that converts load outside the desired ranges into a price. */
  penaltyPrice: number;
  /** The annealing temperature: the typical cost increase that the walk still accepts. */
  temperature: number;
}

/** Tries one random change. Returns whether any unit has moved. */
export function changeAtRandom(walk: Walk): boolean {
  const { random, units, moved, assignment } = walk;
  const kind = random();
  if (kind < LEVEL_CHANGE_PROBABILITY) {
    changeLevel(walk);
    return false;
  }
  const { rules } = assignment.problem.rules.affinities;
  if (rules.length > 0 && random() < GATHER_PROBABILITY) {
    return gather(walk, rules[randomBelow(rules.length, random)]?.units ?? []);
  }
  const drawsMovedUnit = moved.units.length > 0 && random() < MOVED_UNIT_PROBABILITY;
  const unit = drawFrom(drawsMovedUnit ? moved.units : units, random);
  return kind < LEVEL_CHANGE_PROBABILITY + SWAP_PROBABILITY ? swap(walk, unit) : migrate(walk, unit);
}

/** Returns a random integer in [0, count). */
function randomBelow(count: number, random: () => number): number {
  return Math.min(count - 1, Math.floor(random() * count));
}

function drawFrom(units: readonly number[], random: () => number): number {
  return units[randomBelow(units.length, random)] ?? 0;
}

/** Decides at random whether to accept a change that adds this cost. A saving is always accepted. */
function accepts({ random, temperature }: Walk, cost: number): boolean {
  return cost <= 0 || random() < Math.exp(-cost / temperature);
}

function changeLevel(walk: Walk): void {
  const { assignment, goal, random } = walk;
  const { problem } = assignment;
  const resource = randomBelow(problem.resources.length, random);
  const level = at(goal.level, resource);
  const before = totalPenalty(walk);
  const shift = (random() - 0.5) * LEVEL_SHIFT_RANGE * targetSpreadOf(problem, resource);
  setLevel(problem, goal, resource, level + shift);
  if (!accepts(walk, (totalPenalty(walk) - before) * walk.penaltyPrice))
    setLevel(problem, goal, resource, level);
}

/** Tries to move the unit to a random node, with a bias towards its initial node. */
function migrate(walk: Walk, unit: number): boolean {
  const { assignment, random } = walk;
  const { problem, place } = assignment;
  const source = place[unit] ?? 0;
  const home = problem.origin[unit] ?? 0;
  const target =
    source !== home && random() < RETURN_PROBABILITY ? home : randomBelow(problem.nodes.length, random);
  if (target === source || !accepts(walk, priceOf(walk, unit, target))) return false;
  if (!mayMoveUnit(assignment, unit, target)) return false;
  moveUnit(assignment, unit, target);
  walk.moved.update(unit);
  return true;
}

/** Returns the net price of a move: its effect on migration cost, rules and loads. */
function priceOf(walk: Walk, unit: number, target: number): number {
  const { assignment, unmetPrice, penaltyPrice } = walk;
  const { problem, place } = assignment;
  const home = problem.origin[unit] ?? 0;
  const migrations = Number((place[unit] ?? 0) === home) - Number(target === home);
  return (
    migrations * (problem.migrationCost[unit] ?? 0) +
    unmetChange(assignment, unit, target) * unmetPrice +
    unpreferredChange(assignment, unit, target) * (unmetPrice / 2) -
    reliefOf(walk, unit, target) * penaltyPrice
  );
}

/**
 * Tries to move all units of an Affinity rule to one node at once. Moving them one at a time could
 * temporarily add violations.
 */
function gather(walk: Walk, units: readonly number[]): boolean {
  const { problem, place } = walk.assignment;
  const target = randomBelow(problem.nodes.length, walk.random);
  const moves = units.map((unit) => ({ unit, source: at(place, unit), target }));
  return moveTogether(walk, moves);
}

/** The maximum number of random draws when collecting small units to swap for one large unit. */
const MAX_DRAWS = 30;

/** Tries to swap a unit with another unit, or with several units of a similar total size. */
function swap(walk: Walk, unit: number): boolean {
  const { assignment, units, random } = walk;
  const { place, problem } = assignment;
  const other = drawFrom(units, random);
  const source = place[unit] ?? 0;
  const target = place[other] ?? 0;
  if (source === target) return false;
  const sizes = problem.committedGib;
  const moves = [
    { unit, source, target },
    { unit: other, source: target, target: source },
  ];
  let missing = random() < GROUP_SWAP_PROBABILITY ? (sizes[unit] ?? 0) / 2 - (sizes[other] ?? 0) : 0;
  for (let draw = 0; draw < MAX_DRAWS && missing > 0; draw += 1) {
    const next = drawFrom(units, random);
    if ((place[next] ?? 0) !== target || moves.some((move) => move.unit === next)) continue;
    moves.push({ unit: next, source: target, target: source });
    missing -= sizes[next] ?? 0;
  }
  return moveTogether(walk, moves);
}

/** Applies all of the moves, or none if one is forbidden or their total price is rejected. */
function moveTogether(walk: Walk, moves: readonly UnitMove[]): boolean {
  const { assignment, held, moved } = walk;
  let price = 0;
  for (const { unit, source, target } of moves) {
    if (source === target) continue;
    price += priceOf(walk, unit, target);
    moveUnit(assignment, unit, target);
  }
  if (
    accepts(walk, price) &&
    moves.every(({ unit, source }) => held[unit] !== 1 && isAllowed(assignment, unit, source))
  ) {
    for (const { unit } of moves) moved.update(unit);
    return true;
  }
  for (const { unit, source } of moves) moveUnit(assignment, unit, source);
  return false;
}

/**
 * Whether the unit's move from `source` to its assigned node is allowed, assuming that all other units have
 * already moved.
 */
function isAllowed(assignment: Assignment, unit: number, source: number): boolean {
  const target = at(assignment.place, unit);
  if (target === source) return true;
  moveUnit(assignment, unit, source);
  const may = mayMoveUnit(assignment, unit, target);
  moveUnit(assignment, unit, target);
  return may;
}

/** Tracks the units that have left their initial node, in a list that supports random draws. */
export function movedUnits({ problem, place }: Assignment, among: readonly number[]) {
  const units: number[] = [];
  const positions = new Int32Array(problem.units.length).fill(-1);
  /** Updates the list after the unit has moved. The unit is removed if it is back on its initial node. */
  function update(unit: number): void {
    const position = positions[unit] ?? -1;
    const isMoved = at(place, unit) !== at(problem.origin, unit);
    const isListed = position >= 0;
    if (isMoved === isListed) return;
    if (isMoved) {
      positions[unit] = units.push(unit) - 1;
      return;
    }
    // Remove the unit by moving the last element into its slot.
    const last = units.pop() ?? unit;
    positions[last] = position;
    if (last !== unit) units[position] = last;
    positions[unit] = -1;
  }
  for (const unit of among) update(unit);
  return { units, update };
}
