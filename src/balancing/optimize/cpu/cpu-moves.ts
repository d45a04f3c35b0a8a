import { descending } from '../../../lib/collections.ts';
import type { BalanceSettings } from '../../model/plan.ts';
import { type FailureCount, failuresAgainst, makesFailureLikely } from '../../model/recent-failures.ts';
import type { Migration, UnitMove } from '../order/migration-order.ts';
import { type Problem, resourceIndex, slotOf } from '../problem/problem.ts';
import { EPSILON } from '../problem/spread-goals.ts';
import { at } from '../problem/typed-arrays.ts';
import { unitGuests } from '../problem/unit.ts';
import type { FoundAssignment } from '../search/best-assignment.ts';
import { type Assignment, currentAssignment, moveUnit, unpreferredChange } from '../state/assignment.ts';
import type { TimeCheck } from '../state/deadlines.ts';
import { halfwayRoomBytes, leavesHeadroom } from '../state/full-nodes.ts';
import { mayMigrate } from '../state/may-move.ts';
import { spreadOf } from '../state/spread.ts';
import { FOLLOW_UP_PRICE } from './contention.ts';
import { type CpuUse, type NodeTimeline, type Timeline, withUse } from './timeline.ts';

/**
 * Chooses migrations for a cluster with bursty CPU load, a few at a time. Each candidate is rated by replaying
 * the CPU history as if the guest had run on the target node.
 */

export interface CpuSearch {
  readonly problem: Problem;
  readonly timeline: Timeline;
  readonly settings: BalanceSettings;
  readonly isTimeUp: TimeCheck;
}

/** The cluster after the migrations that were chosen so far. */
export interface CpuState {
  readonly assignment: Assignment;
  readonly nodes: readonly NodeTimeline[];
  /** Returns the node's units that the plan has not moved yet. */
  candidatesOn(node: number): readonly Candidate[];
}

export interface Candidate {
  readonly unit: number;
  readonly use: CpuUse;
}

export interface Move extends Candidate, UnitMove {}

/** Moves that only make sense together, in an order that is possible. */
export type CpuRemedy = readonly (Move & Required<Pick<Migration, 'purpose'>>)[];

/**
 * Chooses remedies one at a time. `needsOf` lists what should be fixed: strained nodes, or load gaps between
 * nodes. Each round applies the best remedy for the first entry that has one.
 */
export function chooseRemedies<Need>(
  { problem, timeline, settings: { maxMigrations }, isTimeUp }: CpuSearch,
  needsOf: (state: CpuState) => readonly Need[],
  remedyFor: (state: CpuState, need: Need, maxMoves: number) => CpuRemedy | undefined,
): FoundAssignment | undefined {
  const assignment = currentAssignment(problem);
  const byOrigin = Map.groupBy(problem.units.entries(), ([unit]) => at(problem.origin, unit));
  const candidatesOn = (node: number) =>
    (byOrigin.get(node) ?? [])
      .filter(([unit]) => at(assignment.place, unit) === node)
      .map(([unit, moved]) => ({ unit, use: timeline.useOf(moved) }));
  const migrations: Migration[] = [];
  let state: CpuState = { assignment, nodes: timeline.nodes, candidatesOn };
  const nextRemedy = () => {
    for (const need of needsOf(state)) {
      const remedy = remedyFor(state, need, Math.max(1, maxMigrations - migrations.length));
      if (remedy !== undefined || isTimeUp()) return remedy;
    }
    return undefined;
  };
  let remedy = nextRemedy();
  while (remedy !== undefined && migrations.length < maxMigrations) {
    for (const { use: _, ...move } of remedy) {
      migrations.push({ ...move, detour: false });
      moveUnit(assignment, move.unit, move.target);
    }
    if (isTimeUp()) break;
    state = { ...state, nodes: remedy.reduce(withMove, state.nodes) };
    remedy = nextRemedy();
  }
  if (migrations.length === 0) return undefined;
  const isWhole = remedy === undefined;
  return { migrations, reached: assignment, whole: assignment, isWhole, isPartial: false };
}

export function withMove(
  nodes: readonly NodeTimeline[],
  { use, source, target }: Move,
): readonly NodeTimeline[] {
  return nodes.map((each) =>
    each.node === source || each.node === target ? withUse(each, use, each.node === target ? 1 : -1) : each,
  );
}

/** Moves in a possible order. `surcharge` is the price of evening out the memory again after them. */
export interface Sequence {
  readonly moves: readonly Move[];
  readonly surcharge: number;
  /** Set if a node exceeds its memory threshold halfway through. */
  readonly overfills?: true;
}

/**
 * Orders the moves so that each is possible in its turn. Returns undefined if there is no such order, or if
 * they leave a target too full. Halfway through, memory may rise up to `relieveAbove`. The moves that are most
 * likely to fail come first, because a failure then leaves nothing half done.
 *
 * @param overfill Lets memory rise up to `Problem.halfway` instead, if no other order is possible, and no later
 *   move is expected to fail.
 */
export function sequenceOf(
  assignment: Assignment,
  moves: readonly Move[],
  overfill?: Overfill,
): Sequence | undefined {
  const { problem, free } = assignment;
  const memory = resourceIndex(problem, 'memory');
  const memorySpread = () => (memory === -1 ? 0 : spreadOf(assignment, memory));
  const before = memorySpread();
  for (const { unit, target } of moves) moveUnit(assignment, unit, target);
  const isAcceptable = moves.every(
    (move) => leavesHeadroom(problem, move, at(free, move.target)) && !isTooFull(assignment, move.target),
  );
  const surcharge = memorySpread() > Math.max(problem.tolerance, before) ? FOLLOW_UP_PRICE : 0;
  for (const { unit, source } of moves) moveUnit(assignment, unit, source);
  if (!isAcceptable) return undefined;
  const byRisk = riskiestFirst(problem, moves);
  const usual = possibleOrder(assignment, byRisk);
  if (usual !== undefined || overfill === undefined || moves.length === 1)
    return usual && { moves: usual, surcharge };
  const overfilling = possibleOrder(assignment, byRisk, overfill);
  if (overfilling?.slice(1).some((move) => failuresOf(problem, move).some(makesFailureLikely)))
    return undefined;
  return overfilling && { moves: overfilling, surcharge, overfills: true };
}

function riskiestFirst(problem: Problem, moves: readonly Move[]): readonly Move[] {
  if (problem.recentFailures === undefined) return moves;
  return moves.toSorted(
    descending((move) => Math.max(0, ...failuresOf(problem, move).map(({ count }) => count))),
  );
}

function failuresOf(
  { recentFailures, units, nodes }: Problem,
  { unit, target }: Move,
): readonly FailureCount[] {
  const moved = units[unit];
  const vmids = moved === undefined ? [] : unitGuests(moved).map(({ vmid }) => vmid);
  return failuresAgainst(recentFailures, vmids, nodes[target]?.name ?? '');
}

/** Whether a move that exceeds its target's memory threshold is possible as a step of an exchange. */
export type Overfill = (move: Move) => boolean;

/** Returns the check for the exchanges that start from the assignment's present state, and change it in place. */
export function createOverfill(assignment: Assignment): Overfill | undefined {
  const { problem, place, free } = assignment;
  if (problem.halfway === undefined) return undefined;
  const lenient = { ...assignment, problem: { ...problem, allowsMemoryExcess: true } };
  const hasArrivedOn = (node: number, unit: number) =>
    at(place, unit) === node && at(problem.origin, unit) !== node;
  return ({ unit, target }) =>
    halfwayRoomBytes(problem, target, at(free, target), [unit]) >= 0 &&
    mayMigrate(lenient, unit, target) &&
    halfwayRoomBytes(problem, target, at(free, target), [
      ...[...place.keys()].filter((other) => hasArrivedOn(target, other)),
      unit,
    ]) >= 0;
}

/** Whether the plan takes the node above a threshold, or further above it. */
function isTooFull({ problem, used }: Assignment, node: number): boolean {
  return problem.resources.some((_, resource) => {
    const slot = slotOf(problem, node, resource);
    return at(used, slot) > Math.max(at(problem.threshold, slot), at(problem.used, slot)) + EPSILON;
  });
}

function possibleOrder(
  assignment: Assignment,
  moves: readonly Move[],
  overfill?: Overfill,
): readonly Move[] | undefined {
  if (moves.length === 0) return moves;
  for (const [position, move] of moves.entries()) {
    const { unit, source, target } = move;
    if (!isPossible(assignment, move, overfill)) continue;
    moveUnit(assignment, unit, target);
    const rest = possibleOrder(assignment, moves.toSpliced(position, 1), overfill);
    moveUnit(assignment, unit, source);
    if (rest !== undefined) return [move, ...rest];
  }
  return undefined;
}

/** Returns the moves that remain once every possible one is made. Unlike `sequenceOf`, it tries only one order. */
export function blockedMoves(
  assignment: Assignment,
  moves: readonly Move[],
  overfill?: Overfill,
): readonly Move[] {
  const next = moves.find((move) => isPossible(assignment, move, overfill));
  if (next === undefined) return moves;
  moveUnit(assignment, next.unit, next.target);
  const blocked = blockedMoves(
    assignment,
    moves.filter((move) => move !== next),
    overfill,
  );
  moveUnit(assignment, next.unit, next.source);
  return blocked;
}

function isPossible(assignment: Assignment, move: Move, overfill?: Overfill): boolean {
  const { unit, target } = move;
  const fits = mayMigrate(assignment, unit, target) || overfill?.(move) === true;
  return fits && unpreferredChange(assignment, unit, target) <= 0;
}
