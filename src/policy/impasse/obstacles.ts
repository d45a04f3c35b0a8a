import { lastingBlock, visibleTaskBlock } from '../../balancing/constraints/guest-block.ts';
import { shareOfMemory } from '../../balancing/constraints/headroom.ts';
import { mobilityOf } from '../../balancing/constraints/mobility.ts';
import {
  lastResortBlock,
  partitionGuests,
  skippedGuest,
} from '../../balancing/constraints/movable-guests.ts';
import { tiesAgainst } from '../../balancing/constraints/node-ties.ts';
import { ownTargetBlock } from '../../balancing/constraints/target-block.ts';
import { comparedLoad } from '../../balancing/load/load.ts';
import {
  type BlockKind,
  describeGuestBlock,
  describeTargetBlock,
  type GuestBlock,
  isAboutCapacity,
  isAboutTarget,
  traitsOfGuestBlock,
} from '../../balancing/model/block.ts';
import {
  type Cluster,
  examined,
  type Guest,
  type OnlineNode,
  onlineNodes,
} from '../../balancing/model/cluster.ts';
import { isOpen, optOutOf } from '../../balancing/model/exclusions.ts';
import { adviseOnOriginal, isHeldByBackup, unlockCommand } from '../../balancing/model/guest-activity.ts';
import type { NodeTie } from '../../balancing/model/guest-examination.ts';
import { guestLabel } from '../../balancing/model/guest-name.ts';
import { serviceId } from '../../balancing/model/high-availability.ts';
import type { Impasse } from '../../balancing/model/impasse.ts';
import { byVmid, compareNames } from '../../balancing/model/order.ts';
import { ALL_PERMISSIONS, withPermissions } from '../../balancing/model/permissions.ts';
import type {
  BalanceSettings,
  PlannedMigration,
  Resource,
  SkippedGuest,
} from '../../balancing/model/plan.ts';
import { termsOf } from '../../balancing/model/setting-terms.ts';
import { adviseOnTools, isToolTie } from '../../balancing/model/tool-ties.ts';
import { type ClusterIndex, indexCluster } from '../../balancing/rules/cluster-index.ts';
import { descending, sumBy, unique } from '../../lib/collections.ts';
import { countOf, present } from '../../lib/text/listing.ts';
import { capitalize } from '../../lib/text/sentence.ts';
import { adviseOnBlock, BLOCK_REMEDIES, MANAGED_GUEST_REMEDIES, TIE_REMEDIES } from './block-remedies.ts';
import type { StuckPlan } from './candidate.ts';

/** The guests of one node that stay for the same kind of reason. A message names the first. */
export type StayingGroup = readonly [SkippedGuest, ...SkippedGuest[]];

/** These reasons do not say why the load stays uneven. */
export const IRRELEVANT_BLOCKS: readonly BlockKind[] = [
  'NoGain',
  'Template',
  'NotRunning',
  'NodeExcluded',
  'NodeUnavailable',
];

/** Groups guests by their node and their kind of reason. The largest group comes first. */
export function groupStaying(stayers: readonly SkippedGuest[]): readonly StayingGroup[] {
  return [...Map.groupBy(stayers, ({ node, block }) => `${node} ${block}`).values()]
    .flatMap(([first, ...others]): StayingGroup[] => (first ? [[first, ...others]] : []))
    .sort(descending(({ length }) => length));
}

/** Guests that cause less of their node's load than this fraction are a minor obstacle. */
export const DECISIVE_LOAD_SHARE = 1 / 3;

/** Returns the fraction of the load of a node's guests that some of those guests cause. CPU and memory count alike. */
export function loadShareOf(stayers: readonly SkippedGuest[], cluster: Cluster): number {
  const node = onlineNodes(cluster).find(({ name }) => name === stayers[0]?.node);
  if (node === undefined) return 0;
  const loadOf = (guest: Guest) => {
    const { cpu, memory } = sharesOn(node, guest);
    return cpu + memory;
  };
  const vmids = new Set(stayers.map(({ vmid }) => vmid));
  const guests = cluster.guests.filter((guest) => guest.node === node.name);
  const total = sumBy(guests, loadOf);
  return total === 0 ? 0 : sumBy(guests, (guest) => (vmids.has(guest.vmid) ? loadOf(guest) : 0)) / total;
}

/** Returns the fractions of a node's CPUs and memory that a guest uses there. */
export function sharesOn(node: OnlineNode, guest: Guest): Readonly<Record<Resource, number>> {
  const { busyCpus, memoryBytes } = comparedLoad(guest);
  return { cpu: busyCpus / Math.max(1, node.stats.cpuThreads), memory: shareOfMemory(memoryBytes, node) };
}

/**
 * Returns why each guest on a migration's source cannot go to its target, the migration's own guest first. A guest gets
 * one reason: one that no permission ends, or else a missing permission, or else a transient one.
 */
export function findStaying(
  migration: PlannedMigration,
  cluster: Cluster,
  settings: BalanceSettings,
): readonly SkippedGuest[] {
  const { target } = migration;
  const index = indexCluster(cluster, settings);
  const laxIndex = { ...index, settings: withPermissions(settings, ALL_PERMISSIONS) };
  const node = index.node(target);
  return guestsBeside(migration, cluster).flatMap((guest) => {
    const bond = knownBond(guest, laxIndex);
    const misfit = !bond && node?.availability === 'Online' && ownTargetBlock(guest, node, laxIndex);
    if (misfit) return skippedGuest(guest, misfit.kind, describeTargetBlock(misfit, target));
    // A task is named instead of its lock, because nobody must remove the lock of a task that still runs.
    const block = bond ?? knownBond(guest, index) ?? movedBackBlock(guest, index) ?? visibleTaskBlock(guest);
    if (block) return skippedGuest(guest, block.kind, describeGuestBlock(block));
    return partitionGuests(index, undefined, [guest]).skipped;
  });
}

/** The hold on a guest that is moved back lasts for days, so a task or a cooldown must not hide it. */
function movedBackBlock(guest: Guest, index: ClusterIndex): GuestBlock | undefined {
  const block = lastResortBlock(guest, index);
  return block?.kind === 'MovedBack' ? block : undefined;
}

/** Returns a migration's own guest, and then the other guests of its source that are not stopped. */
export function guestsBeside({ vmid, source }: PlannedMigration, { guests }: Cluster): readonly Guest[] {
  return guests
    .filter((guest) => guest.node === source && (guest.status !== 'stopped' || guest.vmid === vmid))
    .sort((left, right) => Number(right.vmid === vmid) - Number(left.vmid === vmid) || byVmid(left, right));
}

/** Returns the names of the nodes that would receive guests if they were online, sorted. */
export function absentNodes({
  cluster,
  settings,
}: Pick<StuckPlan, 'cluster' | 'settings'>): readonly string[] {
  return cluster.nodes
    .filter(({ name, availability }) => availability !== 'Online' && isOpen(name, settings))
    .map(({ name }) => name)
    .sort(compareNames);
}

/** Returns a guest's lasting block, unless that is a failed examination: Proxmox refuses to examine a locked VM. */
function knownBond(guest: Guest, index: ClusterIndex): GuestBlock | undefined {
  const block = lastingBlock(guest, index);
  return block && traitsOfGuestBlock(block).group !== 'Unexamined' ? block : undefined;
}

/**
 * Says in a sentence that guests cannot leave the group's node, and why the group's first guest cannot.
 * @param stuckPlan The plan whose staying guests are counted. Omit it beside a remedy that has a count of its own.
 */
export function describeStaying(group: StayingGroup, stuckPlan?: StuckPlan): string {
  const [firstGuest] = group;
  const { node, reason } = firstGuest;
  if (group.length === 1) return `${guestLabel(firstGuest)} cannot leave ${node}: ${reason}.`;
  const guests = stuckPlan ? countOf(countStaying(group, stuckPlan), 'guest') : 'Several guests';
  return `${guests} cannot leave ${node}, such as ${guestLabel(firstGuest)}: ${reason}.`;
}

/**
 * Counts a group together with the other guests that cannot leave its node, whatever their reason. The plan names a
 * guest's obstacle on one target only, so `mobilityOf` decides whether every target has one.
 */
function countStaying(group: StayingGroup, { plan, cluster, settings }: StuckPlan): number {
  const index = indexCluster(cluster, settings);
  const isOnGroupNode = ({ node }: Guest | SkippedGuest) => node === group[0].node;
  const heldGuests = plan.skipped
    .filter(isOnGroupNode)
    .filter(({ block }) => (isAboutTarget(block) ? isAboutCapacity(block) : block !== 'Template'));
  const boundGuests = cluster.guests
    .filter((guest) => isOnGroupNode(guest) && guest.status === 'running')
    .filter((guest) => mobilityOf(guest, index, { kind: 'InGeneral' }).nature !== 'Free');
  return new Set([...group, ...heldGuests, ...boundGuests].map(({ vmid }) => vmid)).size;
}

/** Says what ends a guest's ties, and each kind once. */
function adviseOnTies(guest: Guest, ties: readonly NodeTie[], settings: BalanceSettings): string {
  // A tool goes on managing a guest whose tie is ignored.
  const isManaged = examined(guest)?.ties?.some(({ kind }) => isToolTie(kind));
  const managedRemedies = isManaged ? MANAGED_GUEST_REMEDIES : {};
  const remedies = ties
    .filter(({ kind }) => !isToolTie(kind))
    .map(({ kind, remedy }) => remedy ?? managedRemedies[kind] ?? TIE_REMEDIES[kind]);
  const kinds = ties.map(({ kind }) => kind);
  const furtherKinds = kinds.filter((kind) => kind in managedRemedies);
  return present([...unique(remedies), adviseOnTools([guest], kinds, settings, furtherKinds)]).join(' ');
}

/** Names an obstacle, and takes its remedy from the table of reasons. */
export function explainObstacle(obstacle: StayingGroup, scope: StuckPlan): Impasse {
  const [{ block, vmid, node }, secondGuest] = obstacle;
  const cause = describeStaying(obstacle, scope);
  const guest = scope.cluster.guests.find((each) => each.vmid === vmid);
  if (block === 'TiedToNode' && guest && guest.homeNode === undefined) {
    const ties = onlineNodes(scope.cluster).flatMap(({ name }) => tiesAgainst(guest, name, scope));
    if (ties.some(({ kind, harm }) => kind === 'BackupJob' && harm === 'Unread'))
      return {
        cause,
        remedy: 'If that lasts, run `pvesh get /cluster/backup` on a node to see why.',
        backupHold: 'Unread',
      };
    if (ties.length > 0) return { cause, remedy: adviseOnTies(guest, ties, scope.settings) };
  }
  if (block === 'Excluded' && guest?.runsCommand)
    return {
      cause,
      remedy:
        'Run the command on another machine. If this machine only has the same name, put HOSTNAME=other before the command.',
    };
  if (block === 'Excluded' && guest && optOutOf(guest, scope.settings, scope.cluster) === 'HaFlag')
    return {
      cause,
      remedy: `If that guest may move for balance, run \`ha-manager set ${serviceId(guest)} --auto-rebalance 1\` on a node.`,
    };
  if (block === 'BusyWithTask' && guest && isHeldByBackup(guest)) {
    const remedy = termsOf(scope.settings).avoidBackupJob ?? BLOCK_REMEDIES[block];
    return { cause, remedy, backupHold: 'Job' };
  }
  if (block === 'CoolingDown' && guest?.cooldownUntil && scope.settings.recentFailures?.guests.has(vmid))
    return { cause, remedy: 'That is its backoff after a failed migration.', awaitsBackoff: true };
  if (block !== 'Locked' || !guest) return { cause, remedy: adviseOnBlock(block, guest) };
  const place = `on ${node}${secondGuest ? ', and likewise for the other guests' : ''}`;
  return { cause, remedy: adviseOnLock(guest, place) };
}

/** Says what ends a guest's lock. An unlock is advised only if nothing is known to need that lock. */
function adviseOnLock(guest: Guest, place: string): string {
  const { lock, vmid, activeTask } = guest;
  if (activeTask !== undefined) return BLOCK_REMEDIES.BusyWithTask;
  // `pct mount` sets this lock without a task, and `pct unlock` would leave the volumes mounted.
  if (lock === 'mounted')
    return `Once nobody needs its mounted volumes, run \`pct unmount ${vmid}\` ${place}.`;
  if (lock === 'suspended') return `To end its hibernation, run \`qm start ${vmid}\` ${place}.`;
  const unlock = `if no task holds the lock any more, run \`${unlockCommand(guest)}\` ${place}`;
  return `${capitalize(adviseOnOriginal(guest) ?? unlock)}.`;
}
