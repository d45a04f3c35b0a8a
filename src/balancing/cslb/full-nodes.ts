import { ascending, descending } from '../../lib/collections.ts';
import { remainingMemoryShare, shareOfMemory } from '../constraints/headroom.ts';
import { saturationBlock } from '../constraints/saturated-nodes.ts';
import { MIN_RELIEF } from '../load/minimum-gain.ts';
import type { FullNode } from '../model/plan.ts';
import type { ClusterIndex } from '../rules/cluster-index.ts';
import { type CslbContext, type CslbMove, lightestFirst } from './moves.ts';
import { movedLoad } from './real-use.ts';
import type { Participant } from './weighing.ts';
import { guestMemoryBytes } from './weight.ts';

/**
 * Relieves the nodes that are nearly out of memory. A busy node can outweigh such a node for days, and pve-cslb then
 * takes no guest from it (docs/development/decisions/cslb.md#memory).
 */

/** Returns the nodes whose memory is above `relieveAbove`, sorted by name. */
export function findFullNodes(
  participants: readonly Participant[],
  index: ClusterIndex,
): readonly FullNode[] {
  const relieveAbove = index.settings.relieveAbove.memory;
  if (relieveAbove >= 1) return [];
  return participants.flatMap(({ node }) => {
    const usedShare = remainingMemoryShare(node, index);
    return usedShare > relieveAbove ? [{ name: node.name, resource: 'memory', usedShare, relieveAbove }] : [];
  });
}

/**
 * Returns one move off each full node that can send a guest, the fullest node first. A node's move in `chosenMoves`
 * is preferred. If no other move is needed, it returns all of `chosenMoves`, including those that only balance.
 */
export function relieveFullNodes(
  nodes: readonly Participant[],
  chosenMoves: readonly CslbMove[],
  context: CslbContext,
): readonly CslbMove[] {
  const moves: CslbMove[] = [];
  const { fullNodes, settings } = context;
  for (const fullNode of fullNodes.toSorted(descending(({ usedShare }) => usedShare))) {
    if (moves.length >= settings.maxMigrations) break;
    const isTaken = ({ node }: Participant) =>
      moves.some(({ source, target }) => source.node === node || target.node === node);
    const source = nodes.find(({ node }) => node.name === fullNode.name);
    if (source === undefined || isTaken(source)) continue;
    const ownMove = chosenMoves.find((move) => move.source.node === source.node);
    const isStillPossible =
      ownMove && !isTaken(ownMove.target) && !context.blockOf(ownMove.guest, ownMove.target, moves);
    const targets = nodes.filter((each) => each !== source && !isTaken(each));
    const move = isStillPossible ? ownMove : reliefMove(source, targets, moves, context);
    if (move !== undefined) moves.push(move);
  }
  return moves.every((move) => chosenMoves.includes(move)) ? chosenMoves : moves;
}

/** Returns the guests of a node that free enough of its memory to be worth a migration. */
function guestsWorthMoving({ node, movable }: Participant): Participant['movable'] {
  return movable.filter((guest) => guestMemoryBytes(guest) > MIN_RELIEF * node.stats.memoryTotalBytes);
}

/**
 * Sends the lightest guest that fits somewhere to the emptiest node that takes it, however busy that node's CPUs are.
 * A guest with a shorter disk copy comes before a lighter one.
 * The move breaks a preferred rule, exceeds an overcommit limit or goes to a saturated node only if every move would.
 */
function reliefMove(
  source: Participant,
  candidates: readonly Participant[],
  earlierMoves: readonly CslbMove[],
  { shares, blockOf, reliefBlockOf, index, saturations, copySeconds }: CslbContext,
): CslbMove | undefined {
  const targets = emptiestFirst(candidates, index);
  const pairs = lightestFirst(guestsWorthMoving(source), shares)
    .flatMap((guest) =>
      targets.map((target) => ({ guest, target, seconds: copySeconds(guest, target.node) })),
    )
    .sort(ascending(({ seconds }) => seconds));
  const saturationOrReliefBlock: typeof blockOf = (guest, target, moves) =>
    saturationBlock([guest], target.node, saturations) ?? reliefBlockOf(guest, target, moves);
  for (const whyNot of [blockOf, saturationOrReliefBlock, reliefBlockOf]) {
    const pair = pairs.find(({ guest, target }) => whyNot(guest, target, earlierMoves) === undefined);
    if (pair === undefined) continue;
    const { guest, target } = pair;
    return { guest, load: movedLoad(guest), source, target, kind: 'Relief' };
  }
  return undefined;
}

/** Sorts nodes by their memory usage, with the guests that are on their way there. Equal nodes keep their order. */
function emptiestFirst(nodes: readonly Participant[], index: ClusterIndex): readonly Participant[] {
  const usedShare = ({ node }: Participant) =>
    remainingMemoryShare(node, index) + shareOfMemory(index.incomingBytes(node.name), node);
  return nodes.toSorted((left, right) => usedShare(left) - usedShare(right));
}
