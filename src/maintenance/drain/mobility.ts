import { companionsOf, examinationBlock, guestBlock } from '../../balancing/constraints/guest-block.ts';
import {
  ownTargetBlock,
  persistentTargetBlock,
  targetBlock,
} from '../../balancing/constraints/target-block.ts';
import {
  type BlockKind,
  describeGuestBlock,
  describeTargetBlock,
  type GuestBlock,
  type TargetBlock,
} from '../../balancing/model/block.ts';
import type { ClusterNode, Guest, OnlineNode } from '../../balancing/model/cluster.ts';
import { isExcludedNode } from '../../balancing/model/exclusions.ts';
import type { ClusterIndex } from '../../balancing/rules/cluster-index.ts';
import { minBy, partition } from '../../lib/collections.ts';
import { matchesAnyGlob } from '../../lib/text/glob.ts';
import { BLOCK_NATURES, type BlockNature } from './block-natures.ts';
import { withoutHaRefusals } from './projected-cluster.ts';

/** Whether a guest can leave its node, judged by all other nodes. A plan names only the best one. */
export interface Mobility {
  /** `Free` means that some node would take the guest now. */
  readonly nature: BlockNature | 'Free';
  /** What keeps the guest, as a phrase. Empty if it is free. */
  readonly reason: string;
  /** The block on the most promising target, if the guest may leave its own node. */
  readonly block?: BlockKind;
}

/** The natures of targets, the most promising first. A guest is bound only if it is bound on every target. */
const PROSPECTS: readonly Mobility['nature'][] = ['Free', 'Passing', 'Capacity', 'LeftToHa', 'Lasting'];

/** @param mayBeOff The patterns of `spec.nodesThatMayBeOff`. */
export function mobilityOf(
  { kubernetesNode: _, ...guest }: Guest,
  index: ClusterIndex,
  mayBeOff: readonly string[],
): Mobility {
  const own = guestBlock(guest, index);
  if (own?.kind === 'MovesWithOthers') return groupMobility(guest, own, index);
  if (own === undefined) return bestTarget(guest, index, mayBeOff);
  if (BLOCK_NATURES[own.kind] !== 'LeftToHa') return blockedBy(own);
  // HA cannot move a guest that is bound to its node either.
  const bond = guest.examination && examinationBlock(guest.examination, guest, index);
  if (bond) return blockedBy(bond);
  const best = bestTarget(guest, index, mayBeOff);
  return best.nature === 'Free' ? blockedBy(own) : best;
}

function blockedBy(block: GuestBlock): Mobility {
  return { nature: BLOCK_NATURES[block.kind], reason: describeGuestBlock(block) };
}

/** A guest that HA keeps together with others stays as long as the one that cannot leave. */
function groupMobility(guest: Guest, block: GuestBlock, index: ClusterIndex): Mobility {
  const natures = companionsOf(guest, index)
    .flatMap((each) => guestBlock(each, index) ?? [])
    .filter(({ kind }) => kind !== 'MovesWithOthers')
    .map(({ kind }) => BLOCK_NATURES[kind]);
  const nature = (['Excluded', 'Lasting'] as const).find((each) => natures.includes(each)) ?? 'Passing';
  return { nature, reason: describeGuestBlock(block) };
}

function bestTarget(guest: Guest, index: ClusterIndex, mayBeOff: readonly string[]): Mobility {
  const others = index.nodes.filter(({ name }) => name !== guest.node);
  const [excluded, allowed] = partition(others, ({ name }) =>
    isExcludedNode(name, index.settings.exclusions),
  );
  const found = allowed
    // Waiting cannot make a target of a node that stays off.
    .filter(({ name, availability }) => availability !== 'Offline' || !matchesAnyGlob(mayBeOff, name))
    .map((node) => mobilityTo(guest, node, index));
  const best = minBy(found, ({ nature }) => PROSPECTS.indexOf(nature));
  return (
    best ?? { nature: excluded.length > 0 ? 'Excluded' : 'Passing', reason: 'no other node may take it' }
  );
}

function mobilityTo(guest: Guest, node: ClusterNode, index: ClusterIndex): Mobility {
  const companions = companionsOf(guest, index);
  const persistent = node.availability === 'Online' && persistentTargetBlock(guest, node, index, companions);
  const block = persistent || targetBlock(guest, node, index, companions);
  if (block === undefined) return { nature: 'Free', reason: '' };
  return {
    nature: natureOf(block, guest, node, index),
    reason: describeTargetBlock(block, node.name),
    block: block.kind,
  };
}

function natureOf(block: TargetBlock, guest: Guest, node: ClusterNode, index: ClusterIndex): BlockNature {
  if (block.kind === 'StorageUnavailable') {
    const isDown = index.storage(block.volume.storage ?? '')?.inactiveNodes?.includes(node.name);
    if (isDown || !block.visible) return 'Passing';
  }
  const nature = BLOCK_NATURES[block.kind];
  if (nature !== 'LeftToHa' || node.availability !== 'Online') return nature;
  return mayHaMoveTo(guest, node, index) ? 'LeftToHa' : 'Lasting';
}

/** Whether HA's strict rules allow the guest on the node, and the guest can run there. */
export function mayHaMoveTo(guest: Guest, node: OnlineNode, index: ClusterIndex): boolean {
  const isAllowed = index.rulesOf(guest.vmid).every((rule) => {
    if (rule.kind === 'NodeAffinity') {
      const isListed = rule.nodes.some(({ name }) => name === node.name);
      return !rule.strict || isListed === (rule.affinity === 'Positive');
    }
    const isPartnerThere = (vmid: number) => vmid !== guest.vmid && index.isOnOrMigratingTo(vmid, node.name);
    return rule.affinity === 'Positive' || !rule.vmids.some(isPartnerThere);
  });
  return isAllowed && ownTargetBlock(withoutHaRefusals(guest), node, index) === undefined;
}
