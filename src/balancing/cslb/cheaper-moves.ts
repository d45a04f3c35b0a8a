import { sumOfLoads } from '../load/load.ts';
import { COMPARABLE_GAIN } from '../load/minimum-gain.ts';
import type { CslbContext, CslbMove, HelpfulMove } from './moves.ts';
import { gainOf, weighByCapacity } from './real-use.ts';
import { changeOn, hasOverloadedNode } from './weighing.ts';
import { isBalanced } from './weight.ts';

/**
 * Returns the move to make instead of `best` once the disk copies count, which may be `best` itself. Cheaper guests go
 * first only if together they can replace it. Otherwise it would follow anyway, or find its room taken.
 *
 * @param possible The moves that the same source may make, the highest gain first.
 */
export function cheapestReplacement(
  best: HelpfulMove,
  possible: readonly HelpfulMove[],
  context: CslbContext,
): HelpfulMove {
  const cheaper = possible.filter(({ worth }) => worth > best.worth);
  const [next] = cheaper;
  // The next move may be nearly as costly, so the still cheaper guests have to be able to replace it too.
  return next && canReplace(cheaper, best, context) ? cheapestReplacement(next, cheaper, context) : best;
}

/** Whether a series of the cheaper moves would gain about as much as the best move, or balance the cluster. */
function canReplace(cheaper: readonly CslbMove[], best: CslbMove, context: CslbContext): boolean {
  const { byUse, shares, haveRoom } = context;
  const nodes = byUse.nodes.map(({ node }) => node);
  const weightAfter = (moves: readonly CslbMove[]) =>
    weighByCapacity(nodes, (node) => changeOn(node, moves), shares);
  const before = weightAfter([]);
  const goal = before - COMPARABLE_GAIN * (before - weightAfter([best]));
  const series: CslbMove[] = [];
  for (const move of cheaper) {
    if (series.some(({ guest }) => guest === move.guest) || !helpsAfter(series, move, context)) continue;
    const arrivals = [...series, move]
      .filter(({ target }) => target === move.target)
      .map(({ guest }) => guest);
    if (!haveRoom(arrivals, move.target)) continue;
    series.push(move);
    if (weightAfter(series) <= goal || endsImbalance(series, context)) return true;
  }
  return false;
}

function helpsAfter(
  earlier: readonly CslbMove[],
  { load, source, target }: CslbMove,
  { shares }: CslbContext,
): boolean {
  const after = ({ node }: CslbMove['source']) => ({
    ...node,
    loadShift: sumOfLoads([changeOn(node, earlier), ...(node.loadShift ? [node.loadShift] : [])]),
  });
  return gainOf(load, after(source), after(target), shares) > 0;
}

/** Whether the cluster is within the tolerance after the moves, and no node is overloaded. */
function endsImbalance(moves: readonly CslbMove[], { byUse }: CslbContext): boolean {
  const after = byUse.after(moves);
  return isBalanced(after.imbalance) && !hasOverloadedNode(after);
}
