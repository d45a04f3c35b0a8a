import { ascending, descending } from '../../lib/collections.ts';
import { isAboutBudget } from '../constraints/budget.ts';
import type { Saturations } from '../constraints/saturated-nodes.ts';
import { whyNotATarget } from '../constraints/target-block.ts';
import type { TargetBlock } from '../model/block.ts';
import type { Guest } from '../model/cluster.ts';
import { compareGuests } from '../model/order.ts';
import type { BalanceSettings, FullNode } from '../model/plan.ts';
import type { ClusterIndex } from '../rules/cluster-index.ts';
import type { CopySeconds } from './copy-cost.ts';
import type { Participant, Transfer, Weighing, Weighings, Weights } from './weighing.ts';
import { guestWeight, type ResourceWeights } from './weight.ts';

export interface CslbMove extends Transfer {
  readonly guest: Guest;
  /**
   * - `Original`: the move of pve-cslb;
   * - `Best`: the move that gains most;
   * - `Cheaper`: a move that is worth more than that one, because it copies less disk;
   * - `Relief`: a move off a node that is nearly out of memory.
   */
  readonly kind: 'Original' | 'Best' | 'Cheaper' | 'Relief';
}

export interface HelpfulMove extends CslbMove {
  /** The fraction by which the move lowers the combined weight of its two nodes. */
  readonly gain: number;
  /** The gain, divided by the penalty for the guest's disk copy. It is 0 for an unknown copy. */
  readonly worth: number;
}

/** The inputs from which Cslb chooses moves. */
export interface CslbContext extends Weighings {
  readonly settings: BalanceSettings;
  readonly index: ClusterIndex;
  readonly shares: ResourceWeights;
  /** Whether pve-cslb's weights and moves stand even where real use gains nothing, as `minimumGain: 0%` asks. */
  readonly trustsOriginal: boolean;
  /** The nodes that are nearly out of memory. */
  readonly fullNodes: readonly FullNode[];
  readonly saturations: Saturations;
  /** The time for a guest's disk copy, as far as it counts against a move. */
  readonly copySeconds: CopySeconds;
  /** Returns why a guest may not go to a target after the given moves, or undefined if it may. */
  readonly blockOf: (
    guest: Guest,
    target: Participant,
    earlierMoves?: readonly CslbMove[],
  ) => TargetBlock | undefined;
  /** Like `blockOf`, for the relief of a full node. It ignores preferred rules, recent departures and all limits but `Headroom`. */
  readonly reliefBlockOf: CslbContext['blockOf'];
  /** Whether guests that may each go to the target also fit there together. */
  readonly haveRoom: (guests: readonly Guest[], target: Participant) => boolean;
}

/** What Cslb does about an unbalanced cluster. */
export interface CslbChoice {
  /** The weights that the plan shows, and compares with the tolerance. */
  readonly weighing: Weighing;
  /** The nodes that guests should leave, in the order of their turns. */
  readonly sources: readonly Participant[];
  /** The nodes below the mean weight that accept guests, lightest first. */
  readonly targets: readonly Participant[];
  readonly moves: readonly CslbMove[];
  /** The moves that would help, but gain less than `minimumGain`. */
  readonly slightMoves: readonly CslbMove[];
}

/** Returns the overloaded nodes, and then the others that weigh more than a limit, heaviest first. */
export function findHeavier({ nodes }: Weights, limit: number): readonly Participant[] {
  return nodes
    .filter(({ weight, overloaded }) => overloaded || weight > limit)
    .sort(descending(({ weight }) => weight))
    .sort(descending(({ overloaded }) => Number(overloaded)));
}

/** Returns the nodes below the mean weight, lightest first. */
export function findLighter({ nodes, imbalance }: Weights): readonly Participant[] {
  return nodes
    .filter(({ weight, overloaded }) => !overloaded && weight < imbalance.mean)
    .sort(ascending(({ weight }) => weight));
}

export function findTargets(weights: Weights, settings: BalanceSettings): readonly Participant[] {
  return findLighter(weights).filter(({ node }) => whyNotATarget(node, settings) === undefined);
}

/** Takes at most one guest from each source, and gives at most one to each target. */
export function pairNodes(
  { sources, targets }: Pick<CslbChoice, 'sources' | 'targets'>,
  { maxMigrations }: BalanceSettings,
  chooseMove: (
    source: Participant,
    freeTargets: readonly Participant[],
    earlierMoves: readonly CslbMove[],
  ) => CslbMove | undefined,
): readonly CslbMove[] {
  const moves: CslbMove[] = [];
  for (const source of sources) {
    const freeTargets = targets.filter((each) => !moves.some(({ target }) => target === each));
    if (moves.length >= maxMigrations || freeTargets.length === 0) break;
    const move = chooseMove(source, freeTargets, moves);
    if (move !== undefined) moves.push(move);
  }
  return moves;
}

/** Whether every target rejects the guest for a reason other than capacity. */
export function isStranded(guest: Guest, targets: readonly Participant[], { blockOf }: CslbContext): boolean {
  return targets.every((target) => {
    const block = blockOf(guest, target);
    return block !== undefined && !isCapacityBlock(block);
  });
}

export function isCapacityBlock({ kind }: TargetBlock): boolean {
  return kind === 'NoRoom' || isAboutBudget(kind);
}

export function lightestFirst(guests: readonly Guest[], shares: ResourceWeights): readonly Guest[] {
  return guests
    .map((guest) => ({ guest, weight: guestWeight(guest, shares) }))
    .sort((left, right) => left.weight - right.weight || compareGuests(left.guest, right.guest))
    .map(({ guest }) => guest);
}
