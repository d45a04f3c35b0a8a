import { ascending, descending, firstMatches, sumBy, unique } from '../../../lib/collections.ts';
import { takenOn } from '../problem/problem.ts';
import { at } from '../problem/typed-arrays.ts';
import { leavesHeadroom } from '../state/full-nodes.ts';
import { mayMigrateGivenRoom } from '../state/may-move.ts';
import { contentionChange, migrationPrice, shortageChange } from './contention.ts';
import {
  blockedMoves,
  type Candidate,
  type CpuState,
  type Move,
  type Overfill,
  withMove,
} from './cpu-moves.ts';

/**
 * Drafts exchanges, one move at a time. A draft's first move relieves the strained node, and each further move makes
 * room for an earlier one (docs/development/decisions/exchanges.md#the-search).
 */

/** How many of a first move's cheapest drafts are continued at every length, and how many of those that can begin. */
const CHEAPEST_DRAFTS = 2;
const STARTABLE_DRAFTS = 3;

export interface Drafter extends CpuState {
  readonly maxMoves: number;
  /** The fraction of their price with which migrations count. */
  readonly priceFraction: number;
  /** The nodes to which guests may move to make room. */
  readonly receivers: ReadonlySet<number>;
  readonly overfill: Overfill | undefined;
}

/** Moves that may or may not be possible. */
export interface Draft {
  readonly moves: readonly Move[];
  /** The prices, less the contention and the memory shortage that the moves prevent. Below 0, they pay off. */
  readonly cost: number;
  /** The part of the cost that is the last target's memory shortage, which further moves can undo. */
  readonly shortage: number;
  /** Whether the last move's source gains more by it than it costs. Otherwise, the move only clears the way. */
  readonly sourceGains: boolean;
}

/** The drafts of one length that share their first move. Both lists begin with the lowest cost. */
export interface DraftFamily {
  readonly drafts: readonly Draft[];
  /** The drafts that were chosen by their cost alone, at this length and at every shorter one. */
  readonly cheapest: readonly Draft[];
}

/** Returns the single moves of the candidates by which their node gains. */
export function firstDrafts(drafter: Drafter, candidates: readonly Candidate[]): readonly Draft[] {
  return withOneMore(drafter, { moves: [], cost: 0 }, candidates, () => true);
}

/**
 * Returns the family's drafts with one more move. The cheapest drafts often swap guests that do not fit beside each
 * other. A further move may still unblock them, so they are continued beside the best drafts that can begin.
 */
export function continueFamily(drafter: Drafter, { drafts, cheapest }: DraftFamily): DraftFamily {
  const byCost = ascending<Draft>(({ cost }) => cost);
  const ofCheapest = cheapest.flatMap((draft) => continuations(drafter, draft)).sort(byCost);
  const ofStartable = bestStartable(drafter, drafts)
    .filter((draft) => !cheapest.includes(draft))
    .flatMap((draft) => continuations(drafter, draft));
  return {
    drafts: [...ofCheapest, ...ofStartable].sort(byCost),
    cheapest: ofCheapest.filter(({ sourceGains }) => sourceGains).slice(0, CHEAPEST_DRAFTS),
  };
}

/** Returns the first drafts in which at most one move still waits for room. */
function bestStartable({ assignment, overfill }: Drafter, drafts: readonly Draft[]): readonly Draft[] {
  return firstMatches(
    drafts,
    STARTABLE_DRAFTS,
    ({ moves }) => blockedMoves(assignment, moves, overfill).length <= 1,
  );
}

/** Whether the moves that remain could free enough memory on the draft's targets, if their largest guests left. */
export function mayBeCompleted(drafter: Drafter, { moves }: Draft): boolean {
  const { problem, free } = drafter.assignment;
  const departures = sumBy(
    Map.groupBy(moves, ({ target }) => target),
    ([node, arrivals]) => {
      const bytesOf = ({ unit }: Candidate) => takenOn(problem, unit, node);
      const leaving = moves.filter(({ source }) => source === node);
      let freeBytes = at(free, node) + sumBy(leaving, bytesOf) - sumBy(arrivals, bytesOf);
      const hasRoom = () => arrivals.every((move) => leavesHeadroom(problem, move, freeBytes));
      if (hasRoom()) return 0;
      for (const [position, candidate] of unmovedOn(drafter, node, moves)
        .sort(descending(bytesOf))
        .entries()) {
        freeBytes += bytesOf(candidate);
        if (hasRoom()) return position + 1;
      }
      return Number.POSITIVE_INFINITY;
    },
  );
  return moves.length + departures <= drafter.maxMoves;
}

function unmovedOn(drafter: Drafter, node: number, moves: readonly Move[]): Candidate[] {
  return drafter.candidatesOn(node).filter(({ unit }) => !moves.some((move) => move.unit === unit));
}

/** Returns the draft with each move off a node that it gives more guests. */
function continuations(drafter: Drafter, draft: Draft): readonly Draft[] {
  if (!mayBeCompleted(drafter, draft)) return [];
  const targets = unique(draft.moves.map(({ target }) => target));
  const candidates = targets.flatMap((node) => unmovedOn(drafter, node, draft.moves));
  return withOneMore(drafter, draft, candidates, (node) => drafter.receivers.has(node));
}

/** Rates each further move of a candidate. Its node must gain by the departure, or lack room for a move of the draft. */
function withOneMore(
  drafter: Drafter,
  { moves, cost }: Pick<Draft, 'moves' | 'cost'>,
  candidates: readonly Candidate[],
  isReceiver: (node: number) => boolean,
): readonly Draft[] {
  const { assignment, priceFraction, overfill } = drafter;
  const { problem, place } = assignment;
  const nodes = moves.reduce(withMove, drafter.nodes);
  const receivers = nodes.filter(({ node }) => isReceiver(node));
  const memory = { problem, free: freeAfter(drafter, moves) };
  const lackingRoom = blockedMoves(assignment, moves, overfill).map(({ target }) => target);
  return candidates.flatMap(({ unit, use }) => {
    const source = nodes.find(({ node }) => node === at(place, unit));
    if (source === undefined) return [];
    const departure =
      contentionChange(source, use, -1) +
      shortageChange(memory, source.node, unit, -1) +
      priceFraction * migrationPrice(problem, unit);
    const sourceGains = departure < 0;
    if (!sourceGains && !lackingRoom.includes(source.node)) return [];
    return receivers
      .filter(({ node }) => node !== source.node && mayMigrateGivenRoom(assignment, unit, node))
      .map((target) => {
        const shortage = shortageChange(memory, target.node, unit, 1);
        return {
          moves: [...moves, { unit, use, source: source.node, target: target.node }],
          cost: cost + departure + contentionChange(target, use, 1) + shortage,
          shortage,
          sourceGains,
        };
      });
  });
}

function freeAfter({ assignment }: Drafter, moves: readonly Move[]): Float64Array {
  const free = assignment.free.slice();
  for (const { unit, source, target } of moves) {
    const bytes = at(assignment.problem.memoryBudget.taken, unit);
    free[source] = at(free, source) + bytes;
    free[target] = at(free, target) - bytes;
  }
  return free;
}
