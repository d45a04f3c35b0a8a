import type { FullNode, Resource } from '../../model/plan.ts';
import { at } from '../problem/typed-arrays.ts';
import { MIN_RELIEF } from '../search/relaxed-problem.ts';
import { fullNodes } from '../state/full-nodes.ts';
import type { Candidate, CpuState, Move } from './cpu-moves.ts';
import type { NodeTimeline } from './timeline.ts';

/**
 * Returns a check of whether moves take at least `MIN_RELIEF` of the scarce resource off a strained node, less
 * what they bring back. A small guest may leave for less if the small guests together can end the strain.
 */
export function createReliefCheck(
  state: CpuState,
  timeline: NodeTimeline,
  { name, resource, usedShare, relieveAbove }: FullNode,
): (moves: readonly Move[]) => boolean {
  const { node } = timeline;
  const shareOf = (candidate: Candidate) => loadShare(state, timeline, candidate, resource);
  const full = fullNodes(state.assignment).find((each) => each.name === name && each.resource === resource);
  const excess = full ? full.usedShare - full.relieveAbove : Math.max(MIN_RELIEF, usedShare - relieveAbove);
  const smallShares = state
    .candidatesOn(node)
    .map(shareOf)
    .filter((share) => share < MIN_RELIEF);
  const smallGuestsSuffice = smallShares.reduce((sum, share) => sum + share, 0) >= excess;
  return (moves) => {
    const relief = moves.reduce(
      (sum, move) => sum + shareOf(move) * (Number(move.source === node) - Number(move.target === node)),
      0,
    );
    return relief >= MIN_RELIEF || (smallGuestsSuffice && moves.length === 1 && relief > 0);
  };
}

/** Whether the move takes less than `MIN_RELIEF` of both CPU and memory off its source. */
export function isSlightMove(state: CpuState, move: Move): boolean {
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
  return Math.max(at(day, 0), day.reduce((sum, cpus) => sum + cpus, 0) / day.length) / capacity;
}
