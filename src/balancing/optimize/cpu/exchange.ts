import { ascending, descending, firstMatches, partition, sum, sumBy } from '../../../lib/collections.ts';
import { MIN_RELIEF, NOTICEABLE_CPU_SHARE } from '../../load/minimum-gain.ts';
import { staysSaturated } from '../../load/saturation.ts';
import type { FullNode, Resource } from '../../model/plan.ts';
import { HARMLESS_LOAD } from '../../model/thresholds.ts';
import { isRestarted } from '../problem/problem.ts';
import { at } from '../problem/typed-arrays.ts';
import { fullResources, isFromFullNode } from '../state/full-nodes.ts';
import { BASE_PRICE, FOLLOW_UP_PRICE } from './contention.ts';
import {
  type Candidate,
  type CpuState,
  createOverfill,
  type Move,
  type Sequence,
  sequenceOf,
} from './cpu-moves.ts';
import {
  continueFamily,
  type Draft,
  type DraftFamily,
  firstDrafts,
  mayBeCompleted,
} from './exchange-drafts.ts';
import { latestLoad, type NodeTimeline } from './timeline.ts';

/**
 * Relieves a node with one migration, or with an exchange: further migrations make room on the target, often
 * by bringing quieter guests back (docs/development/decisions/exchanges.md). The search first chooses where
 * the guests should end up, and only then looks for an order in which they fit.
 */

const MAX_MOVES = 5;
/** How many first moves are continued as an exchange. */
const FIRST_MOVES = 12;
/** Room is made by moving guests to the strained node, or to this many others with the most free memory. */
const SPARE_NODES = 6;
/** A node above `relieveAbove` needs relief, so migrations count with only this fraction of their price. */
const URGENT_PRICE_FRACTION = 0.1;

/** A node that is short of a resource, but that is relieved only if this pays off. */
export interface StrainedNode extends FullNode {
  readonly timeline: NodeTimeline;
}

/**
 * Returns the moves that relieve the node best, in order, or undefined if none pay off. Once an exchange cures the node,
 * a longer one wins only by avoiding a drawback.
 */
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
  let best: Sequence | undefined;
  /** The cost of the best moves so far, with what an excess of memory halfway adds. */
  let bestRank = Number.POSITIVE_INFINITY;
  /** The cost from which moves neither pay off nor beat the best ones. */
  let bestCost = 0;
  /** The drawbacks of a shorter exchange that cures the node. A longer one must have fewer. */
  let cureDrawbacks = Number.POSITIVE_INFINITY;
  const overfill = strained.resource === 'cpu' ? createOverfill(assignment) : undefined;
  // No other node may end up as busy as the strained node is now, unless that is harmless.
  const cpuLimit = Math.max(HARMLESS_LOAD, latestLoad(source));
  const possibleSequence = (moves: readonly Move[]) =>
    relievesEnough(moves) && keepsReceiversBelow(cpuLimit, nodes, moves)
      ? sequenceOf(assignment, moves, overfill)
      : undefined;
  // A low price must not let another node's container restart, or its idle guest move, for a little comfort.
  const isNeedless = (move: Move, position: number, moves: readonly Move[]) =>
    move.source !== source.node &&
    (isRestarted(problem, move.unit) || isSlightMove(state, move)) &&
    possibleSequence(moves.toSpliced(position, 1)) !== undefined;
  const consider = (drafts: readonly Draft[]) => {
    for (const { moves, cost } of drafts) {
      if (cost >= bestCost) continue;
      const sequence = possibleSequence(moves);
      if (sequence === undefined || cost + priceFraction * sequence.surcharge >= bestCost) continue;
      // Moves that overfill a node may need another migration if they fail. That delays no relief, but others win.
      const rank = cost + priceFraction * (sequence.surcharge + (sequence.overfills ? FOLLOW_UP_PRICE : 0));
      if (rank >= bestRank || countDrawbacks(state, sequence) >= cureDrawbacks || moves.some(isNeedless))
        continue;
      [best, bestRank, bestCost] = [sequence, rank, Math.min(0, rank)];
    }
  };
  const spare = nodes.toSorted(descending(({ node }) => at(free, node))).slice(0, SPARE_NODES);
  const receivers = new Set([source, ...spare].map(({ node }) => node));
  const drafter = {
    ...state,
    nodes,
    priceFraction,
    receivers,
    overfill,
    maxMoves: Math.min(MAX_MOVES, maxMoves),
  };
  const roomBytes = sumBy(nodes, ({ node }) => Math.max(0, at(free, node)));
  const movable = candidates.filter(({ unit }) => at(problem.memoryBudget.demand, unit) <= roomBytes);
  const singles = firstDrafts(drafter, movable);
  consider(singles);
  const ranked = singles.toSorted(ascending(costGivenRoom));
  const firstMoves = firstMatches(ranked, FIRST_MOVES, (first) => mayBeCompleted(drafter, first));
  const families = new Map<Draft, DraftFamily>(
    firstMoves.map((first) => [first, { drafts: [first], cheapest: [first] }]),
  );
  for (let length = 2; length <= drafter.maxMoves; length += 1) {
    for (const [first, shorter] of families) {
      if (costGivenRoom(first) + priceFraction * BASE_PRICE >= bestCost) continue;
      const family = continueFamily(drafter, shorter);
      families.set(first, family);
      consider(family.drafts);
    }
    if (best !== undefined && isCure(state, strained, best.moves))
      cureDrawbacks = countDrawbacks(state, best);
    if (cureDrawbacks === 0) break;
  }
  return best?.moves;
}

/** Returns what a first move would cost if its target had memory to spare. */
function costGivenRoom({ cost, shortage }: Draft): number {
  return cost - shortage;
}

/** Counts the restarts of containers, an excess of memory halfway, and uneven memory in the end. */
function countDrawbacks({ assignment }: CpuState, { moves, surcharge, overfills }: Sequence): number {
  const restarts = moves.filter(({ unit }) => isRestarted(assignment.problem, unit));
  return restarts.length + Number(overfills === true) + Number(surcharge > 0);
}

/** Whether the moves end the node's strain, and bring contention to no other node. */
function isCure(state: CpuState, strained: StrainedNode, moves: readonly Move[]): boolean {
  const { timeline, resource, usedShare, relieveAbove } = strained;
  const change = netArrival(moves, timeline, (move) => loadShare(state, timeline, move, resource));
  const goal = resource === 'cpu' ? Math.min(HARMLESS_LOAD, relieveAbove) : relieveAbove;
  return usedShare + change <= goal && keepsReceiversBelow(HARMLESS_LOAD, state.nodes, moves);
}

/** Whether each node that gets more CPU load stays below `limit`, a fraction of its CPUs. */
function keepsReceiversBelow(limit: number, nodes: readonly NodeTimeline[], moves: readonly Move[]): boolean {
  return nodes.every((each) => {
    const added = netArrival(moves, each, ({ use }) => at(use.day, 0));
    return added <= 0 || latestLoad(each) + added / each.capacity < limit;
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
