import { sumBy } from '../../lib/collections.ts';
import { shareOfMemory } from '../constraints/headroom.ts';
import { freedMemoryBytes } from '../load/load.ts';
import { COMPARABLE_GAIN } from '../load/minimum-gain.ts';
import type { CslbContext, CslbMove, HelpfulMove } from './moves.ts';
import { weighByCapacity } from './real-use.ts';
import { changeOn, hasOverloadedNode } from './weighing.ts';
import { isBalanced } from './weight.ts';

/**
 * Returns the move to make once the disk copies count, which may be `bestMove` itself. Cheaper guests go first only if
 * together they can replace that move. Otherwise its guest would have to follow anyway, or would find its room taken.
 *
 * @param candidates The moves of the same source, the highest gain first.
 * @param isPossible Whether a move may be made. It is costly, so it is asked only where the answer matters.
 */
export function cheapestReplacement(
  bestMove: HelpfulMove,
  candidates: readonly HelpfulMove[],
  isPossible: (move: CslbMove) => boolean,
  context: CslbContext,
): HelpfulMove {
  const cheaperMoves = candidates.filter(({ worth }) => worth > bestMove.worth);
  const nextMove = cheaperMoves.find(isPossible);
  if (nextMove === undefined || !canReplaceBestMove(bestMove, cheaperMoves, isPossible, context))
    return bestMove;
  // The next move may be nearly as costly, so the still cheaper guests have to be able to replace it too.
  return cheapestReplacement(nextMove, cheaperMoves, isPossible, context);
}

/** Whether a series of the cheaper moves would gain about as much as the best move, balance the cluster, or relieve a full node. */
function canReplaceBestMove(
  bestMove: CslbMove,
  cheaperMoves: readonly CslbMove[],
  isPossible: (move: CslbMove) => boolean,
  context: CslbContext,
): boolean {
  const { byUse, shares, haveRoom } = context;
  const nodes = byUse.nodes.map(({ node }) => node);
  const weightAfter = (moves: readonly CslbMove[]) =>
    weighByCapacity(nodes, (node) => changeOn(node, moves), shares);
  const weightBefore = weightAfter([]);
  const goal = weightBefore - COMPARABLE_GAIN * (weightBefore - weightAfter([bestMove]));
  const series: CslbMove[] = [];
  for (const move of cheaperMoves) {
    if (series.some(({ guest }) => guest === move.guest)) continue;
    const weight = weightAfter([...series, move]);
    if (weight >= weightAfter(series)) continue;
    const arrivals = [...series, move]
      .filter(({ target }) => target === move.target)
      .map(({ guest }) => guest);
    if (!isPossible(move) || !haveRoom(arrivals, move.target)) continue;
    series.push(move);
    if (weight <= goal || endsImbalance(series, context) || endsMemoryShortage(bestMove, series, context))
      return true;
  }
  return false;
}

/** Whether the moves take a full source below `relieveAbove`. Such a node cannot wait for the end of a long copy. */
function endsMemoryShortage(
  { source: { node } }: CslbMove,
  moves: readonly CslbMove[],
  { fullNodes }: CslbContext,
): boolean {
  const entry = fullNodes.find(({ name }) => name === node.name);
  const freedBytes = sumBy(moves, ({ guest }) => freedMemoryBytes(guest));
  return entry !== undefined && entry.usedShare - shareOfMemory(freedBytes, node) <= entry.relieveAbove;
}

/** Whether the cluster is within the tolerance after the moves, and no node is overloaded. */
function endsImbalance(moves: readonly CslbMove[], { byUse }: CslbContext): boolean {
  const weightsAfter = byUse.after(moves);
  return isBalanced(weightsAfter.imbalance) && !hasOverloadedNode(weightsAfter);
}
