import { minBy, partition } from '../../lib/collections.ts';
import { matchesAnyGlob } from '../../lib/text/glob.ts';
import {
  type BlockKind,
  describeGuestBlock,
  describeTargetBlock,
  type GuestBlock,
  type TargetBlock,
  traitsOfGuestBlock,
  traitsOfTargetBlock,
} from '../model/block.ts';
import { type ClusterNode, examined, type Guest, type OnlineNode } from '../model/cluster.ts';
import { isDrained, isExcludedNode } from '../model/exclusions.ts';
import {
  ALL_PERMISSIONS,
  type MovePermission,
  PERMISSION_SETS,
  withPermissions,
} from '../model/permissions.ts';
import type { BlockTraits } from '../model/reason-row.ts';
import { isToolTie } from '../model/tool-ties.ts';
import type { ClusterIndex } from '../rules/cluster-index.ts';
import { isAllowedOn } from '../rules/ha-placement.ts';
import { companionsOf, examinationBlock, guestBlock, lastingBlock } from './guest-block.ts';
import { ownTargetBlock, persistentTargetBlock, targetBlock } from './target-block.ts';

/** Whether a guest can leave its node, judged by all other nodes. A plan names only the best one. */
export interface Mobility {
  /** `Free` means that some node would take the guest. */
  readonly nature: BlockTraits['nature'] | 'Free';
  /** The group of what keeps the guest. Absent if the guest is free. */
  readonly group?: BlockTraits['group'];
  /** What keeps the guest, as a phrase. Empty if it is free. */
  readonly reason: string;
  /** The guest's own block, or else the block on the most promising target. */
  readonly block?: BlockKind;
}

/**
 * The time that a question about mobility concerns.
 * - `Now`: everything counts. `nodesThatMayBeOff` has the patterns of the nodes that are not worth waiting for.
 * - `InGeneral`: momentary blocks do not count, such as a lock, a cooldown or a lack of free memory.
 */
export type Horizon =
  { readonly kind: 'Now'; readonly nodesThatMayBeOff: readonly string[] } | { readonly kind: 'InGeneral' };

const FREE: Mobility = { nature: 'Free', reason: '' };

/** The natures of targets, the most promising first. A guest is bound only if it is bound on every target. */
const PROSPECTS: readonly Mobility['nature'][] = ['Free', 'Passing', 'Capacity', 'LeftToHa', 'Lasting'];

/** Answers whether a guest can move, for a maintenance and for the summary. Its state as a Kubernetes node is ignored. */
export function mobilityOf(
  { kubernetesNode: _, ...guest }: Guest,
  index: ClusterIndex,
  horizon: Horizon,
): Mobility {
  const block = ownBlockWithin(guest, index, horizon);
  if (block === undefined) return mobilityToBestTarget(guest, index, horizon);
  const mobility = blockedBy(block, guest, index);
  if (block.kind === 'MovesWithOthers') return { ...mobility, nature: natureOfGroup(guest, index, horizon) };
  if (mobility.nature !== 'LeftToHa') return mobility;
  // HA cannot move a guest that is bound to its node either.
  const bond = guest.examination && examinationBlock(guest.examination, guest, index);
  if (bond) return blockedBy(bond, guest, index);
  const targetMobility = mobilityToBestTarget(guest, index, horizon);
  return targetMobility.nature === 'Free' ? mobility : targetMobility;
}

/** Returns the guest's mobility as it would be with further permissions. */
export function mobilityWith(
  permissions: readonly MovePermission[],
  guest: Guest,
  index: ClusterIndex,
  horizon: Horizon,
): Mobility {
  return mobilityOf(guest, { ...index, settings: withPermissions(index.settings, permissions) }, horizon);
}

/**
 * Finds the cheapest permissions after which nothing is known to bind the guest, and the guest's mobility with them.
 * If no permissions suffice, `needed` is undefined, and `mobility` says what binds the guest even with all of them.
 */
export function permissionsToMove(
  guest: Guest,
  index: ClusterIndex,
  horizon: Horizon,
): { readonly needed: readonly MovePermission[] | undefined; readonly mobility: Mobility } {
  const currentMobility = mobilityOf(guest, index, horizon);
  if (!isKnownToBeBound(currentMobility)) return { needed: [], mobility: currentMobility };
  const bestMobility = mobilityWith(ALL_PERMISSIONS, guest, index, horizon);
  if (isKnownToBeBound(bestMobility)) return { needed: undefined, mobility: bestMobility };
  for (const needed of PERMISSION_SETS) {
    const mobility = mobilityWith(needed, guest, index, horizon);
    if (!isKnownToBeBound(mobility)) return { needed, mobility };
  }
  return { needed: ALL_PERMISSIONS, mobility: bestMobility };
}

/**
 * Returns why a node that may take the guest later does not do so now, if there is such a node.
 *
 * @param nodesThatMayBeOff The patterns of the nodes that are not worth waiting for while they are unavailable.
 */
export function awaitedTarget(
  guest: Guest,
  index: ClusterIndex,
  nodesThatMayBeOff: readonly string[],
): string | undefined {
  const moved = { guest, companions: companionsOf(guest, index) };
  for (const node of index.nodes) {
    const { name, availability } = node;
    if (name === guest.node || isExcludedNode(name, index.settings.exclusions)) continue;
    if (availability !== 'Online' && matchesAnyGlob(nodesThatMayBeOff, name)) continue;
    const block = blockOn(node, moved, index, { kind: 'Now', nodesThatMayBeOff });
    if (block && traitsOfTargetBlock(block).nature === 'Passing') return describeTargetBlock(block, name);
  }
  return undefined;
}

function isKnownToBeBound({ nature, group }: Mobility): boolean {
  return nature === 'Lasting' && group !== 'Unexamined';
}

function ownBlockWithin(guest: Guest, index: ClusterIndex, { kind }: Horizon): GuestBlock | undefined {
  return kind === 'Now' ? guestBlock(guest, index) : lastingBlock(guest, index);
}

function blockedBy(block: GuestBlock, guest: Guest, index: ClusterIndex): Mobility {
  const { nature, group } = traitsOfGuestBlock(block);
  return {
    nature,
    group: group === 'Ties' ? groupOfTies(guest, index) : group,
    reason: describeGuestBlock(block),
    block: block.kind,
  };
}

/** A block names only the first tie, but the guest's group depends on all of them. */
function groupOfTies(guest: Guest, { settings }: ClusterIndex): BlockTraits['group'] {
  const ties = examined(guest)?.ties?.filter(({ kind }) => !settings.ignoredTies?.includes(kind)) ?? [];
  // What ties a guest without ties of its own is the platform, unless the guest waits to return home.
  if (ties.length === 0) return guest.homeNode === undefined ? 'Platform' : 'Ties';
  const knownTies = ties.filter(({ harm }) => harm !== 'Unread');
  if (knownTies.length === 0) return 'Unexamined';
  if (knownTies.some(({ kind }) => isToolTie(kind))) return 'OtherTool';
  return knownTies.every(({ kind }) => kind === 'BackupJob') ? 'Backups' : 'Ties';
}

/** Returns the nature of the companions' most lasting block, because a guest stays as long as any of its companions. */
function natureOfGroup(guest: Guest, index: ClusterIndex, horizon: Horizon): BlockTraits['nature'] {
  const natures = companionsOf(guest, index)
    .flatMap((each) => ownBlockWithin(each, index, horizon) ?? [])
    .filter(({ kind }) => kind !== 'MovesWithOthers')
    .map((block) => traitsOfGuestBlock(block).nature);
  return (['Excluded', 'Lasting'] as const).find((each) => natures.includes(each)) ?? 'Passing';
}

function mobilityToBestTarget(guest: Guest, index: ClusterIndex, horizon: Horizon): Mobility {
  const otherNodes = index.nodes.filter(({ name }) => name !== guest.node);
  const [excludedNodes, allowedNodes] = partition(otherNodes, ({ name }) =>
    isExcludedNode(name, index.settings.exclusions),
  );
  const companions = companionsOf(guest, index);
  const mobilities: Mobility[] = [];
  for (const node of allowedNodes) {
    if (!isCandidate(node, index, horizon)) continue;
    const block = blockOn(node, { guest, companions }, index, horizon);
    if (block === undefined) return FREE;
    mobilities.push(mobilityTo(guest, node, block, index));
  }
  // Proxmox's refusal is named first, because that target has the guest's disks, and may only need an upgrade.
  const [refusals, otherBlocks] = partition(mobilities, ({ block }) => block === 'TargetNotAllowed');
  const natureWithoutTarget = excludedNodes.length > 0 ? 'Excluded' : 'Passing';
  return (
    minBy([...refusals, ...otherBlocks], (each) => PROSPECTS.indexOf(each.nature)) ?? {
      nature: natureWithoutTarget,
      group: 'NoTarget',
      reason: 'no other node may take it',
    }
  );
}

function isCandidate({ name, availability }: ClusterNode, index: ClusterIndex, horizon: Horizon): boolean {
  if (isDrained(name, index.settings.placement)) return false;
  if (horizon.kind === 'InGeneral') return availability === 'Online';
  // Waiting cannot make a target of a node that stays off.
  return availability !== 'Offline' || !matchesAnyGlob(horizon.nodesThatMayBeOff, name);
}

function blockOn(
  node: ClusterNode,
  { guest, companions }: { readonly guest: Guest; readonly companions: readonly Guest[] },
  index: ClusterIndex,
  horizon: Horizon,
): TargetBlock | undefined {
  const block =
    node.availability === 'Online' ? persistentTargetBlock(guest, node, index, companions) : undefined;
  if (horizon.kind === 'Now') return block ?? targetBlock(guest, node, index, companions);
  return block && traitsOfTargetBlock(block).group !== 'Momentary' ? block : undefined;
}

function mobilityTo(guest: Guest, node: ClusterNode, block: TargetBlock, index: ClusterIndex): Mobility {
  const { nature, group } = traitsOfTargetBlock(block);
  const isRefusedByHa =
    nature === 'LeftToHa' && node.availability === 'Online' && !mayHaMoveTo(guest, node, index);
  return {
    nature: isRefusedByHa ? 'Lasting' : nature,
    group: group === 'Ties' ? groupOfTies(guest, index) : group,
    reason: describeTargetBlock(block, node.name),
    block: block.kind,
  };
}

/** Whether HA's strict rules allow the guest on the node, and the guest can run there. */
function mayHaMoveTo(guest: Guest, node: OnlineNode, index: ClusterIndex): boolean {
  const isAllowed = index.rulesOf(guest.vmid).every((rule) => {
    if (rule.kind === 'NodeAffinity') return isAllowedOn(rule, node.name);
    const isPartnerThere = (vmid: number) => vmid !== guest.vmid && index.isOnOrMigratingTo(vmid, node.name);
    return rule.affinity === 'Positive' || !rule.vmids.some(isPartnerThere);
  });
  return isAllowed && ownTargetBlock(withoutHaRefusals(guest), node, index) === undefined;
}

/** Drops what Proxmox has said about HA rules, which holds only for the cluster as it is. Our own rules remain. */
export function withoutHaRefusals(guest: Guest): Guest {
  const examination = examined(guest);
  const nodes = examination?.refusals.filter(({ isOnlyByHa }) => isOnlyByHa).map(({ node }) => node) ?? [];
  if (examination === undefined || nodes.length === 0) return guest;
  const refusals = examination.refusals.filter(({ isOnlyByHa }) => !isOnlyByHa);
  const allowedNodes = examination.allowedNodes && [...examination.allowedNodes, ...nodes];
  return { ...guest, examination: { ...examination, refusals, allowedNodes } };
}
