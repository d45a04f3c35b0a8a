import { skippedGuest } from '../constraints/movable-guests.ts';
import { describeTargetBlock, type TargetBlock } from '../model/block.ts';
import type { Guest } from '../model/cluster.ts';
import { compareGuests, compareNames } from '../model/order.ts';
import type { BalanceSettings, FullNode, SkippedGuest } from '../model/plan.ts';
import type { ClusterIndex } from '../rules/cluster-index.ts';
import {
  cpuMhz,
  freeOf,
  guestCpuMhz,
  guestWeight,
  type Participant,
  type ResourceWeights,
  type WeightImbalance,
} from './weight.ts';

export interface CslbMove {
  readonly guest: Guest;
  readonly source: Participant;
  readonly target: Participant;
  /** Set if the guest moves because its node is full, whatever the weights say. */
  readonly isRelief?: true;
}

/** The inputs from which CSLB chooses moves. */
export interface CslbContext {
  readonly settings: BalanceSettings;
  readonly index: ClusterIndex;
  readonly shares: ResourceWeights;
  readonly participants: readonly Participant[];
  readonly imbalance: WeightImbalance;
  /** The nodes that guests should leave, heaviest first. */
  readonly sources: readonly Participant[];
  /** The nodes below the mean weight that accept guests, lightest first. */
  readonly targets: readonly Participant[];
  /** The nodes that are nearly out of memory. There are none while the cluster is within its tolerance. */
  readonly fullNodes: readonly FullNode[];
  /** Returns why a guest may not go to a target after the given moves. The target's free CPU is not checked. */
  readonly blockOf: (
    guest: Guest,
    target: Participant,
    after?: readonly CslbMove[],
  ) => TargetBlock | undefined;
  /** Like `blockOf`, but without the overcommit limits, which must not keep a node from being relieved. */
  readonly reliefBlockOf: CslbContext['blockOf'];
}

/**
 * Whether guests should leave a node. They should if the node is overloaded, or if its weight (CSLB's load
 * score) exceeds the mean plus the standard deviation of all weights. Overload is checked separately because
 * several overloaded nodes can raise that limit above their own weights. With only two nodes, CSLB never
 * moves a guest.
 */
export function isAboveLimit(node: Participant, imbalance: WeightImbalance, participants: number): boolean {
  return node.weight > limitOf(imbalance) || (node.overloaded && participants > 2);
}

export function limitOf(imbalance: WeightImbalance): number {
  return imbalance.mean + imbalance.deviation;
}

/**
 * Returns the source nodes, heaviest first. CSLB takes guests only from nodes with at least two movable
 * guests.
 *
 * @param heldOn Returns a node's guests that looked movable until their configuration was read. If a node has
 *   only one movable guest, a heavier guest from this list counts as the second. The CLI reads only the
 *   lightest guest's configuration, so the operator would otherwise plan differently from the CLI.
 */
export function findSources(
  participants: readonly Participant[],
  imbalance: WeightImbalance,
  shares: ResourceWeights,
  heldOn: (node: string) => readonly Guest[],
): readonly Participant[] {
  function hasEnoughGuests(source: Participant): boolean {
    const [only, second] = source.movable;
    if (only === undefined) return false;
    const isHeavier = (held: Guest) =>
      held.vmid !== only.vmid && lightestGuest({ ...source, movable: [only, held] }, shares) === only;
    return second !== undefined || heldOn(source.node.name).some(isHeavier);
  }
  return participants
    .filter((node) => isAboveLimit(node, imbalance, participants.length) && hasEnoughGuests(node))
    .sort(
      (left, right) =>
        right.weight - left.weight ||
        Number(right.overloaded) - Number(left.overloaded) ||
        compareNames(left.node.name, right.node.name),
    );
}

/** Returns the nodes below the mean weight, lightest first. */
export function findLighter(
  participants: readonly Participant[],
  { mean }: WeightImbalance,
): readonly Participant[] {
  return participants
    .filter(({ weight, overloaded }) => !overloaded && weight < mean)
    .sort((left, right) => left.weight - right.weight || compareNames(left.node.name, right.node.name));
}

/** Takes at most one guest from each source, and gives at most one to each target. */
export function chooseMoves({
  sources,
  targets,
  shares,
  settings,
  blockOf,
}: CslbContext): readonly CslbMove[] {
  const moves: CslbMove[] = [];
  const remaining = [...targets];
  for (const source of sources) {
    if (moves.length >= settings.maxMigrations || remaining.length === 0) break;
    const guest = lightestGuest(source, shares);
    if (guest === undefined) continue;
    const index = remaining.findIndex(
      (target) => hasFreeCpu(target, guest, source) && blockOf(guest, target, moves) === undefined,
    );
    const [target] = index === -1 ? [] : remaining.splice(index, 1);
    if (target !== undefined) moves.push({ guest, source, target });
  }
  return moves;
}

/**
 * Returns the guests that every target rejects for a reason other than capacity. Each guest is reported with
 * the reason of the first target.
 */
export function findStranded(
  guests: readonly Guest[],
  targets: readonly Participant[],
  blockOf: CslbContext['blockOf'],
): readonly SkippedGuest[] {
  return guests.flatMap((guest) => {
    let first: SkippedGuest | undefined;
    for (const target of targets) {
      const block = blockOf(guest, target);
      if (block === undefined || isCapacityBlock(block)) return [];
      first ??= skippedGuest(guest, block.kind, describeTargetBlock(block, target.node.name));
    }
    return first ?? [];
  });
}

/** Returns the guests that would move if a target had enough memory. */
export function findBlockedByCapacity({
  sources,
  targets,
  shares,
  blockOf,
}: CslbContext): readonly SkippedGuest[] {
  return sources.flatMap((source) => {
    const guest = lightestGuest(source, shares);
    if (guest === undefined) return [];
    const blocks = targets.map((target) => ({ target, block: blockOf(guest, target) }));
    if (blocks.some(({ target, block }) => hasFreeCpu(target, guest, source) && block === undefined))
      return [];
    for (const { target, block } of blocks) {
      if (block === undefined || !isCapacityBlock(block)) continue;
      return skippedGuest(guest, block.kind, describeTargetBlock(block, target.node.name), target.node.name);
    }
    return [];
  });
}

function isCapacityBlock({ kind }: TargetBlock): boolean {
  return kind === 'NoRoom' || kind === 'Overcommitted';
}

export function lightestFirst(source: Participant, shares: ResourceWeights): readonly Guest[] {
  return weighGuests(source, shares)
    .sort(byWeight)
    .map(({ guest }) => guest);
}

function lightestGuest(source: Participant, shares: ResourceWeights): Guest | undefined {
  const [first, ...others] = weighGuests(source, shares);
  return (
    first && others.reduce((lightest, each) => (byWeight(each, lightest) < 0 ? each : lightest), first).guest
  );
}

interface WeighedGuest {
  readonly guest: Guest;
  readonly weight: number;
}

function weighGuests({ node, movable }: Participant, shares: ResourceWeights): WeighedGuest[] {
  return movable.map((guest) => ({ guest, weight: guestWeight(guest, cpuMhz(node.stats), shares) }));
}

function byWeight(left: WeighedGuest, right: WeighedGuest): number {
  return left.weight - right.weight || compareGuests(left.guest, right.guest);
}

function hasFreeCpu(target: Participant, guest: Guest, source: Participant): boolean {
  return freeOf(target.load.cpu) > guestCpuMhz(guest, cpuMhz(source.node.stats));
}
