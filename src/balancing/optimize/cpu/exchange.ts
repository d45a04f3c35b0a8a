import { ascending, descending, partition, sum, sumBy, unique } from '../../../lib/collections.ts';
import { MIN_RELIEF, NOTICEABLE_CPU_SHARE } from '../../load/minimum-gain.ts';
import { staysSaturated } from '../../load/saturation.ts';
import type { FullNode, Resource } from '../../model/plan.ts';
import { isRestarted } from '../problem/problem.ts';
import { at } from '../problem/typed-arrays.ts';
import { fullResources, isFromFullNode } from '../state/full-nodes.ts';
import { mayMigrateGivenRoom } from '../state/may-move.ts';
import {
  BASE_PRICE,
  contentionChange,
  FOLLOW_UP_PRICE,
  HARMLESS_LOAD,
  migrationPrice,
  shortageChange,
} from './contention.ts';
import {
  type Candidate,
  type CpuState,
  createOverfill,
  type Move,
  sequenceOf,
  withMove,
} from './cpu-moves.ts';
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

/** A node that is short of a resource, but that is relieved only if this pays off. */
export interface StrainedNode extends FullNode {
  readonly timeline: NodeTimeline;
}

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

/** Returns the moves that relieve the node best, in order, or undefined if none pay off. */
export function bestExchange(
  state: CpuState,
  strained: StrainedNode,
  maxMoves: number,
): readonly Move[] | undefined {
  const { assignment } = state;
  const { problem, free } = assignment;
  const source = strained.timeline;
  const candidates = usefulCandidates(state, strained);
  const relievesEnough = createReliefCheck(state, strained, candidates);
  const priceFraction = candidates.some(({ unit }) => isFromFullNode(assignment, unit))
    ? URGENT_PRICE_FRACTION
    : 1;
  // The lowest peak wins if several targets are equally good.
  const nodes = state.nodes
    .map((node) => ({ node, peak: Math.max(...node.day) / node.capacity }))
    .sort(ascending(({ peak }) => peak))
    .map(({ node }) => node);
  let best: readonly Move[] | undefined;
  /** The cost of the best moves so far, with what an excess of memory halfway adds. */
  let bestRank = Number.POSITIVE_INFINITY;
  /** The cost from which moves neither pay off nor beat the best ones. */
  let bestCost = 0;
  const overfill = strained.resource === 'cpu' ? createOverfill(assignment) : undefined;
  const possibleSequence = (moves: readonly Move[]) =>
    relievesEnough(moves) && shiftsNoOverload(nodes, source, moves)
      ? sequenceOf(assignment, moves, overfill)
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
      // Moves that overfill a node may need another migration if they fail. That delays no relief, but others win.
      const rank = cost + priceFraction * (sequence.surcharge + (sequence.overfills ? FOLLOW_UP_PRICE : 0));
      if (rank >= bestRank || moves.some(isNeedless)) continue;
      [best, bestRank, bestCost] = [sequence.moves, rank, Math.min(0, rank)];
    }
    return options;
  };
  const rater = { ...state, priceFraction };
  const start = { moves: [], cost: 0, nodes, free };
  const roomBytes = sumBy(nodes, ({ node }) => Math.max(0, at(free, node)));
  const movable = candidates.filter(({ unit }) => at(problem.memoryBudget.demand, unit) <= roomBytes);
  const firstMoves = consider(movable.flatMap((each) => optionsFor(rater, start, each, () => true)))
    .toSorted(ascending(({ cost, shortage }) => cost - shortage))
    .slice(0, FIRST_MOVES);
  const spare = nodes.toSorted(descending(({ node }) => at(free, node))).slice(0, SPARE_NODES);
  const receivers = new Set([source, ...spare].map(({ node }) => node));
  for (const first of firstMoves) {
    if (first.cost - first.shortage + priceFraction * BASE_PRICE >= bestCost) break;
    let options = [first];
    for (let length = 2; length <= Math.min(MAX_MOVES, maxMoves); length += 1) {
      const longer = options.flatMap((option) => continuations(rater, extend(rater, option), receivers));
      options = consider(longer)
        .toSorted(ascending(({ cost }) => cost))
        .slice(0, CONTINUATIONS);
    }
  }
  return best;
}

interface Rater extends CpuState {
  readonly priceFraction: number;
}

/** Returns the moves off the nodes that the draft gives more guests. */
function continuations(rater: Rater, draft: Draft, receivers: ReadonlySet<number>): readonly Option[] {
  return unique(draft.moves.map(({ target }) => target))
    .flatMap((node) => rater.candidatesOn(node))
    .filter(({ unit }) => !draft.moves.some((move) => move.unit === unit))
    .flatMap((candidate) => optionsFor(rater, draft, candidate, (node) => receivers.has(node)));
}

/** Rates the candidate's moves to all targets. There are none if its node does not gain by its departure. */
function optionsFor(
  { assignment, priceFraction }: Rater,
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

function extend({ assignment }: CpuState, { draft, move, cost }: Option): Draft {
  const bytes = at(assignment.problem.memoryBudget.taken, move.unit);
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
    const added = netArrival(moves, each, ({ use }) => at(use.day, 0));
    return (
      added <= 0 || latestLoad(each) + added / each.capacity < Math.max(HARMLESS_LOAD, latestLoad(strained))
    );
  });
}

/** Returns the amount that the moves bring to the node, less what they take off it. */
function netArrival(
  moves: readonly Move[],
  { node }: NodeTimeline,
  amountOf: (move: Move) => number,
): number {
  return sumBy(
    moves,
    (move) => amountOf(move) * (Number(move.target === node) - Number(move.source === node)),
  );
}

/**
 * Returns the units whose departure really relieves a strained node. Nearly idle guests free no CPU if one or several busy
 * guests take whatever is freed.
 */
function usefulCandidates(
  state: CpuState,
  { timeline, resource, usedShare }: StrainedNode,
): readonly Candidate[] {
  const all = state.candidatesOn(timeline.node);
  if (resource === 'memory') return all;
  const { problem } = state.assignment;
  const shareOf = (candidate: Candidate) => loadShare(state, timeline, candidate, resource);
  const freeing = all.filter(({ unit }) => !problem.saturated?.freesNoCpu[unit]);
  const [idle, busy] = partition(freeing, (each) => shareOf(each) < NOTICEABLE_CPU_SHARE);
  const node = problem.nodes[timeline.node];
  return node && staysSaturated(node, usedShare, sumBy(idle, shareOf)) ? busy : freeing;
}

/**
 * Returns a check of whether moves take at least `MIN_RELIEF` of the scarce resource off a strained node, less
 * what they bring back. A small guest may leave for less if the small guests together can end the strain.
 */
function createReliefCheck(
  state: CpuState,
  { timeline, resource, usedShare, relieveAbove }: StrainedNode,
  useful: readonly Candidate[],
) {
  const shareOf = (candidate: Candidate) => loadShare(state, timeline, candidate, resource);
  const full = fullResources(state.assignment, timeline.node).find((each) => each.resource === resource);
  const excess = full ? full.usedShare - full.relieveAbove : Math.max(MIN_RELIEF, usedShare - relieveAbove);
  const shares = useful.map(shareOf);
  const smallGuestsSuffice = sum(shares.filter((share) => share < MIN_RELIEF)) >= excess;
  return (moves: readonly Move[]) => {
    const relief = -netArrival(moves, timeline, shareOf);
    return relief >= MIN_RELIEF || (smallGuestsSuffice && moves.length === 1 && relief > 0);
  };
}

/** Whether the move takes less than `MIN_RELIEF` of both CPU and memory off its source. */
function isSlightMove(state: CpuState, move: Move): boolean {
  const source = state.nodes.find(({ node }) => node === move.source);
  return (['cpu', 'memory'] as const).every(
    (resource) => source !== undefined && loadShare(state, source, move, resource) < MIN_RELIEF,
  );
}

/** Returns the fraction of the node that the guests use. Their CPU load is the latest, or their mean if higher. */
function loadShare(
  { assignment: { problem } }: CpuState,
  { node, capacity }: NodeTimeline,
  { unit, use: { day } }: Candidate,
  resource: Resource,
): number {
  if (resource === 'memory') {
    return at(problem.memoryBudget.taken, unit) / (problem.nodes[node]?.stats.memoryTotalBytes ?? 1);
  }
  return Math.max(at(day, 0), sum(day) / day.length) / capacity;
}
