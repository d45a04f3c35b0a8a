import { skippedGuest } from '../constraints/movable-guests.ts';
import { describeTargetBlock, type TargetBlock } from '../model/block.ts';
import type { Guest } from '../model/cluster.ts';
import { compareGuests, compareNames } from '../model/order.ts';
import type { BalanceSettings, SkippedGuest } from '../model/plan.ts';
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
}

/** The inputs from which CSLB chooses moves. */
export interface CslbContext {
  readonly settings: BalanceSettings;
  readonly shares: ResourceWeights;
  readonly participants: readonly Participant[];
  readonly imbalance: WeightImbalance;
  /** The nodes that guests should leave, heaviest first. */
  readonly sources: readonly Participant[];
  /** The nodes below the mean weight that accept guests, lightest first. */
  readonly targets: readonly Participant[];
  /**
   * Returns why a guest may not go to a target after the given moves. CSLB's own capacity check
   * (`hasCapacity`) is not included.
   */
  readonly blockOf: (
    guest: Guest,
    target: Participant,
    after?: readonly CslbMove[],
  ) => TargetBlock | undefined;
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
      (target) => hasCapacity(target, guest, source) && blockOf(guest, target, moves) === undefined,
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
    if (blocks.some(({ target, block }) => hasCapacity(target, guest, source) && block === undefined))
      return [];
    for (const { target, block } of blocks) {
      const full = block ?? (hasMemory(target, guest) ? undefined : ({ kind: 'NoRoom' } as const));
      if (full === undefined || !isCapacityBlock(full)) continue;
      return skippedGuest(guest, full.kind, describeTargetBlock(full, target.node.name));
    }
    return [];
  });
}

function isCapacityBlock({ kind }: TargetBlock): boolean {
  return kind === 'NoRoom' || kind === 'Overcommitted';
}

function lightestGuest(source: Participant, shares: ResourceWeights): Guest | undefined {
  const mhz = cpuMhz(source.node.stats);
  let lightest: { readonly guest: Guest; readonly weight: number } | undefined;
  for (const guest of source.movable) {
    const weight = guestWeight(guest, mhz, shares);
    const lighter = lightest && (weight - lightest.weight || compareGuests(guest, lightest.guest));
    if (lighter === undefined || lighter < 0) lightest = { guest, weight };
  }
  return lightest?.guest;
}

/** Checks CSLB's own two conditions: enough free memory and enough free CPU. */
function hasCapacity(target: Participant, guest: Guest, source: Participant): boolean {
  return hasMemory(target, guest) && freeOf(target.load.cpu) > guestCpuMhz(guest, cpuMhz(source.node.stats));
}

function hasMemory(target: Participant, guest: Guest): boolean {
  return target.node.stats.memoryFreeBytes > guest.memoryBytes;
}
