import { at } from '../problem/typed-arrays.ts';
import { isRestarted } from '../search/needless-restarts.ts';
import { isFromFullNode } from '../state/full-nodes.ts';
import { mayMigrateGivenRoom } from '../state/may-move.ts';
import { BASE_PRICE, contentionChange, HARMLESS_LOAD, migrationPrice, shortageChange } from './contention.ts';
import { type Candidate, type CpuState, type Move, sequenceOf, withMove } from './cpu-moves.ts';
import { isSlightMove } from './slight-relief.ts';
import { latestLoad, type NodeTimeline } from './timeline.ts';

/**
 * Relieves a node with one migration, or with an exchange: further migrations make room on the target, often
 * by bringing quieter guests back (docs/development/decisions/exchanges.md). The search first chooses where
 * the guests should end up, and only then looks for an order in which they fit.
 */

const MAX_MOVES = 4;
/** How many first moves are continued as an exchange, and how many continuations of each at every length. */
const FIRST_MOVES = 12;
const CONTINUATIONS = 2;
/** Room is made by moving guests to the strained node, or to this many others with the most free memory. */
const SPARE_NODES = 6;
/** A node above `relieveAbove` needs relief, so migrations count with only this fraction of their price. */
const URGENT_PRICE_FRACTION = 0.1;

/** Moves that may or may not be possible, and the cluster after them. */
interface Draft {
  readonly moves: readonly Move[];
  /** The prices, less the contention and the memory shortage that the moves prevent. Below 0, they pay off. */
  readonly cost: number;
  readonly nodes: readonly NodeTimeline[];
  readonly free: Float64Array;
}

/** A draft with one more move. */
interface Option {
  readonly draft: Draft;
  readonly move: Move;
  readonly cost: number;
  /** The part of the cost that is the target's memory shortage, which further moves can undo. */
  readonly shortage: number;
}

/**
 * Returns the moves that relieve the node best, in order, or undefined if none pay off.
 *
 * @param relievesEnough Whether the moves take enough load off the node to be considered.
 */
export function bestExchange(
  state: CpuState,
  source: NodeTimeline,
  maxMoves: number,
  relievesEnough: (moves: readonly Move[]) => boolean,
): readonly Move[] | undefined {
  const { assignment } = state;
  const { problem, free } = assignment;
  const candidates = state.candidatesOn(source.node);
  const priceFraction = candidates.some(({ unit }) => isFromFullNode(assignment, unit))
    ? URGENT_PRICE_FRACTION
    : 1;
  // The lowest peak wins if several targets are equally good.
  const nodes = state.nodes
    .map((node) => ({ node, peak: Math.max(...node.day) / node.capacity }))
    .sort((left, right) => left.peak - right.peak)
    .map(({ node }) => node);
  let best: readonly Move[] | undefined;
  let bestCost = 0;
  const possibleSequence = (moves: readonly Move[]) =>
    relievesEnough(moves) && shiftsNoOverload(nodes, source, moves)
      ? sequenceOf(assignment, moves)
      : undefined;
  // A low price must not let another node's container restart, or its idle guest move, for a little comfort.
  const isNeedless = (move: Move, position: number, moves: readonly Move[]) =>
    move.source !== source.node &&
    (isRestarted(problem, move.unit) || isSlightMove(state, move)) &&
    possibleSequence(moves.toSpliced(position, 1)) !== undefined;
  const consider = (options: readonly Option[]) => {
    for (const { draft, move, cost } of options) {
      if (cost >= bestCost) continue;
      const moves = [...draft.moves, move];
      const sequence = possibleSequence(moves);
      if (sequence === undefined || cost + priceFraction * sequence.surcharge >= bestCost) continue;
      if (moves.some(isNeedless)) continue;
      [best, bestCost] = [sequence.moves, cost + priceFraction * sequence.surcharge];
    }
    return options;
  };
  const rater = { state, priceFraction };
  const start = { moves: [], cost: 0, nodes, free };
  const roomBytes = nodes.reduce((sum, { node }) => sum + Math.max(0, at(free, node)), 0);
  const movable = candidates.filter(({ unit }) => at(problem.memoryBudget.demand, unit) <= roomBytes);
  const firstMoves = consider(movable.flatMap((each) => optionsFor(rater, start, each, () => true)))
    .toSorted((left, right) => left.cost - left.shortage - (right.cost - right.shortage))
    .slice(0, FIRST_MOVES);
  const spare = nodes
    .toSorted((left, right) => at(free, right.node) - at(free, left.node))
    .slice(0, SPARE_NODES);
  const receivers = new Set([source, ...spare].map(({ node }) => node));
  for (const first of firstMoves) {
    if (first.cost - first.shortage + priceFraction * BASE_PRICE >= bestCost) break;
    let options = [first];
    for (let length = 2; length <= Math.min(MAX_MOVES, maxMoves); length += 1) {
      const longer = options.flatMap((option) => continuations(rater, extend(rater, option), receivers));
      options = consider(longer)
        .toSorted((left, right) => left.cost - right.cost)
        .slice(0, CONTINUATIONS);
    }
  }
  return best;
}

interface Rater {
  readonly state: CpuState;
  readonly priceFraction: number;
}

/** Returns the moves off the nodes that the draft gives more guests. */
function continuations(rater: Rater, draft: Draft, receivers: ReadonlySet<number>): readonly Option[] {
  return [...new Set(draft.moves.map(({ target }) => target))]
    .flatMap((node) => rater.state.candidatesOn(node))
    .filter(({ unit }) => !draft.moves.some((move) => move.unit === unit))
    .flatMap((candidate) => optionsFor(rater, draft, candidate, (node) => receivers.has(node)));
}

/** Rates the candidate's moves to all targets. There are none if its node does not gain by its departure. */
function optionsFor(
  { state: { assignment }, priceFraction }: Rater,
  draft: Draft,
  { unit, use }: Candidate,
  isReceiver: (node: number) => boolean,
): readonly Option[] {
  const { problem, place } = assignment;
  const source = draft.nodes.find(({ node }) => node === at(place, unit));
  if (source === undefined) return [];
  const memory = { problem, free: draft.free };
  const departure =
    contentionChange(source, use, -1) +
    shortageChange(memory, source.node, unit, -1) +
    priceFraction * migrationPrice(problem, unit);
  if (departure >= 0) return [];
  return draft.nodes
    .filter(
      ({ node }) => node !== source.node && isReceiver(node) && mayMigrateGivenRoom(assignment, unit, node),
    )
    .map((target) => {
      const shortage = shortageChange(memory, target.node, unit, 1);
      const cost = draft.cost + departure + contentionChange(target, use, 1) + shortage;
      return { draft, move: { unit, use, source: source.node, target: target.node }, cost, shortage };
    });
}

function extend({ state }: Rater, { draft, move, cost }: Option): Draft {
  const bytes = at(state.assignment.problem.memoryBudget.taken, move.unit);
  const free = draft.free
    .with(move.source, at(draft.free, move.source) + bytes)
    .with(move.target, at(draft.free, move.target) - bytes);
  return { moves: [...draft.moves, move], cost, nodes: withMove(draft.nodes, move), free };
}

/** Whether no node that gets more load ends up as busy as the strained node is now, unless that is harmless. */
function shiftsNoOverload(
  nodes: readonly NodeTimeline[],
  strained: NodeTimeline,
  moves: readonly Move[],
): boolean {
  return nodes.every((each) => {
    const added = moves.reduce(
      (sum, { use, source, target }) =>
        sum + at(use.day, 0) * (Number(target === each.node) - Number(source === each.node)),
      0,
    );
    return (
      added <= 0 || latestLoad(each) + added / each.capacity < Math.max(HARMLESS_LOAD, latestLoad(strained))
    );
  });
}
