import { formatBytes } from '../../lib/bytes.ts';
import { type GuestBlock, traitsOfGuestBlock } from '../model/block.ts';
import { examined, type Guest, onlineNodes } from '../model/cluster.ts';
import { exclusionOf, isDrained, isExcludedNode } from '../model/exclusions.ts';
import type { ExaminedGuest, GuestExamination, GuestVolume } from '../model/guest-examination.ts';
import { type HaService, serviceId } from '../model/high-availability.ts';
import { areWaitsWaived, isWaived } from '../model/impasse.ts';
import type { MovePermission } from '../model/permissions.ts';
import type { BalanceSettings } from '../model/plan.ts';
import { termsOf } from '../model/setting-terms.ts';
import type { ClusterIndex } from '../rules/cluster-index.ts';
import { followerBlock } from '../rules/ha-placement.ts';
import { describeContainerDowntime, diskCopyOf, hasUnsizedCopy } from './copy-time.ts';
import { privateNetworksOf, tieBlockEverywhere } from './node-ties.ts';
import { keptTogether } from './placement-block.ts';
import { ownTargetBlock } from './target-block.ts';
import { isLocal, localDisks } from './volumes.ts';

/** The most companions that a migration record can list. A guest with more never migrates, because each move is recorded. */
export const MAX_COMPANIONS = 16;

/** The block of every guest on a node where a backup job of several guests runs. */
export const IN_BACKUP_JOB: GuestBlock = { kind: 'BusyWithTask', task: 'vzdump', isOfNode: true };

/** Returns the first reason why a guest may not leave its node now, or undefined if it may. */
export function guestBlock(guest: Guest, index: ClusterIndex): GuestBlock | undefined {
  return ownBlock(guest, index) ?? companionBlock(guest, index, ownBlock);
}

/** Like `guestBlock` for a running guest, but ignores what passes by itself, such as a lock or a cooldown. */
export function lastingBlock(guest: Guest, index: ClusterIndex): GuestBlock | undefined {
  if (isExcludedNode(guest.node, index.settings.exclusions)) return { kind: 'NodeExcluded' };
  const blockOf = (each: Guest) => exclusionBlock(each, index) ?? setupBlock(each, index, unlessMomentary);
  return blockOf(guest) ?? companionBlock(guest, index, blockOf);
}

function unlessMomentary(block: GuestBlock | undefined): GuestBlock | undefined {
  return block && traitsOfGuestBlock(block).group !== 'Momentary' ? block : undefined;
}

/** Like `unlessMomentary`, but also drops a failed examination, because Proxmox refuses to examine a locked VM. */
function ifOutlastsWaits(block: GuestBlock | undefined): GuestBlock | undefined {
  return block && traitsOfGuestBlock(block).group !== 'Unexamined' ? unlessMomentary(block) : undefined;
}

/** Returns why the guest itself may not migrate, ignoring the guests that HA would move along with it. */
function ownBlock(guest: Guest, index: ClusterIndex): GuestBlock | undefined {
  const { status } = guest;
  const { settings } = index;
  if (guest.template) return { kind: 'Template' };
  const node = index.node(guest.node);
  if (node === undefined) return { kind: 'NodeUnavailable', availability: 'Missing' };
  if (isExcludedNode(node.name, settings.exclusions)) return { kind: 'NodeExcluded' };
  if (node.availability !== 'Online') return { kind: 'NodeUnavailable', availability: node.availability };
  // Stopped guests move only when their node is drained.
  const mayMove = status === 'running' || (status === 'stopped' && isDrained(node.name, settings.placement));
  // A waiver also covers a paused guest, unless it is locked: the task that holds the lock may have paused it.
  const mayResume = status === 'paused' && guest.lock === undefined;
  if (mayMove || mayResume) {
    if (isWaived(guest, settings)) return keptTogether(guest, index);
    if (areWaitsWaived(guest, settings))
      return exclusionBlock(guest, index) ?? setupBlock(guest, index, ifOutlastsWaits);
  }
  if (!mayMove) return { kind: 'NotRunning', status };
  return (
    exclusionBlock(guest, index) ?? taskBlock(guest) ?? passingBlock(guest, index) ?? setupBlock(guest, index)
  );
}

function exclusionBlock(guest: Guest, { cluster, settings }: ClusterIndex): GuestBlock | undefined {
  const exclusion = exclusionOf(guest, settings, cluster);
  return exclusion === undefined ? undefined : { kind: 'Excluded', by: exclusion };
}

/** Returns a block while a task of Proxmox, such as a backup, holds the guest, or its statistics lag behind that task. */
export function taskBlock(guest: Guest): GuestBlock | undefined {
  const { lock, settling } = guest;
  if (lock !== undefined) return { kind: 'Locked', lock };
  return visibleTaskBlock(guest) ?? (settling ? { kind: 'Settling' } : undefined);
}

/** Returns a block while a listed task holds the guest, or a backup job is about to. */
export function visibleTaskBlock({ activeTask, backup, dueBackup: due }: Guest): GuestBlock | undefined {
  if (activeTask !== undefined) return { kind: 'BusyWithTask', task: activeTask };
  if (due) return { kind: 'BusyWithTask', task: 'vzdump', due };
  return backup === 'Running' ? IN_BACKUP_JOB : undefined;
}

/** Returns a block that may end by itself: the guest is an unfit Kubernetes node, or is cooling down. */
function passingBlock(guest: Guest, index: ClusterIndex): GuestBlock | undefined {
  const { kubernetesNode, cooldownUntil } = guest;
  if (kubernetesNode?.unfit !== undefined)
    return { kind: 'KubernetesNode', name: kubernetesNode.name, why: kubernetesNode.unfit };
  if (cooldownUntil === undefined) return undefined;
  // A lasting tie is named instead of the cooldown, whose end would read as a promise that the guest moves then.
  const tie = decisiveTieBlock(guest, index);
  return tie && traitsOfGuestBlock(tie).nature === 'Lasting'
    ? undefined
    : { kind: 'CoolingDown', until: cooldownUntil };
}

/**
 * Returns the block that follows from how the guest, HA and the policy are set up.
 *
 * @param ifItCounts Drops the blocks that do not count, so that they hide no other block.
 */
function setupBlock(
  guest: Guest,
  index: ClusterIndex,
  ifItCounts = (block: GuestBlock | undefined) => block,
): GuestBlock | undefined {
  const { status, ha, examination } = guest;
  const { settings } = index;
  if (needsForbiddenRestart(guest, settings))
    return { kind: 'ContainerNeedsRestart', ban: termsOf(settings).containersNever };
  return (
    ifItCounts(keptTogether(guest, index)) ??
    ifItCounts(ha && haBlock(ha, status, index)) ??
    ifItCounts(examination && examinationBlock(examination, guest, index)) ??
    ifItCounts(decisiveTieBlock(guest, index)) ??
    longCopyBlock(guest, index)
  );
}

/** Applies `containerCopyLimit`. A container is exempt if other guests would have to stay and go down with it. */
function longCopyBlock(guest: Guest, index: ClusterIndex): GuestBlock | undefined {
  const { containerCopyLimit: limit, ignoredTies } = index.settings;
  const examination = examined(guest);
  if (!limit || !examination || guest.type !== 'lxc' || guest.status !== 'running') return undefined;
  if (!limit.appliesTo[guest.ha ? 'ha' : 'others'] || limit.exemptVmids.includes(guest.vmid))
    return undefined;
  const copy = diskCopyOf([guest], index);
  if (copy === undefined || copy.seconds <= limit.maxSeconds) return undefined;
  if (companionsOf(guest, index).length + privateNetworksOf(guest, ignoredTies).length > 0) return undefined;
  const { isRoundTrip } = limit;
  const time = describeContainerDowntime(copy.seconds, isRoundTrip ? 2 : 1);
  const downtime = time + (hasUnsizedCopy(guest, index) ? ' or longer' : '');
  const longCopy = { size: formatBytes(copy.bytes), downtime, isRoundTrip };
  return { kind: 'LocalDisk', volumes: localDisks(examination, index), longCopy };
}

/**
 * Returns the tie that rules out every target. A tie is not named if the guest could run on no target
 * anyway, for example because their QEMU is too old. Ignoring the tie would not help then.
 */
function decisiveTieBlock(guest: Guest, index: ClusterIndex): GuestBlock | undefined {
  const block = tieBlockEverywhere(guest, index);
  if (block === undefined) return undefined;
  const isOnlyObstacle = onlineNodes(index).some(
    (node) => node.name !== guest.node && ownTargetBlock(guest, node, index)?.kind === 'TiedToNode',
  );
  return isOnlyObstacle ? block : undefined;
}

function haBlock(ha: HaService, status: string, index: ClusterIndex): GuestBlock | undefined {
  const { hold, nativeRebalancing } = index.ha;
  if (hold !== undefined) return { kind: 'HaHeld', why: hold };
  if (nativeRebalancing) return { kind: 'HaRebalancing', takesPart: ha.autoRebalance };
  if (ha.fault !== undefined) return { kind: 'HaUnclear', fault: ha.fault };
  // Stopped guests are accepted too: HA can move a stopped guest without starting it.
  if (ha.state !== (status === 'stopped' ? 'stopped' : 'started'))
    return { kind: 'HaState', state: ha.state };
  return undefined;
}

/**
 * Returns why the guest cannot migrate to any node, according to its examination (its configuration and
 * Proxmox's migration precondition check). Returns undefined if the examination shows no such reason.
 */
export function examinationBlock(
  examination: GuestExamination,
  guest: Guest,
  index: ClusterIndex,
): GuestBlock | undefined {
  if (examination.kind === 'Refused') return { kind: 'RefusedByProxmox', detail: examination.detail };
  if (examination.kind === 'Unread') return { kind: 'NotExamined', detail: examination.detail };
  const [bond] = bondsOf(examination, guest, index);
  return bond ?? copyBlock(localDisks(examination, index), guest, index.settings);
}

/** Yields each device and volume of a guest that keeps it on its node, whatever the settings allow. */
export function* bondsOf(
  examination: ExaminedGuest,
  guest: Guest,
  index: ClusterIndex,
): Generator<GuestBlock> {
  const { devices, volumes, storageFaults } = examination;
  if (devices.length > 0) yield { kind: 'Passthrough', devices };
  if (storageFaults) yield { kind: 'StorageDisabled', faults: storageFaults, type: guest.type };
  for (const volume of volumes)
    if ((volume.kind === 'Image' || volume.kind === 'NodePath') && isLocal(volume, index))
      yield { kind: 'LocalImage', volume };
  for (const volume of localDisks(examination, index))
    if (volume.fixed !== undefined) yield { kind: 'FixedDisk', volume };
}

function copyBlock(disks: readonly GuestVolume[], { replicationTargets }: Guest, settings: BalanceSettings) {
  if (disks.length === 0 || settings.localDisks) return undefined;
  // A replicated guest goes to its replication targets only.
  const isReplicated = replicationTargets !== undefined && disks.every(({ replicated }) => replicated);
  if (isReplicated && settings.replicatedDisks) return undefined;
  return { kind: 'LocalDisk', volumes: disks, ...(isReplicated && { isReplicated }) } as const;
}

function needsForbiddenRestart({ type, status }: Guest, { containers }: BalanceSettings): boolean {
  return type === 'lxc' && status !== 'stopped' && containers === 'Never';
}

/** Returns the permissions that the guest lacks, whatever else keeps it. A disk that cannot be copied asks for none. */
export function lackingPermissions(guest: Guest, index: ClusterIndex): readonly MovePermission[] {
  const examination = examined(guest);
  const disks = examination ? localDisks(examination, index).filter(({ fixed }) => fixed === undefined) : [];
  const copy = copyBlock(disks, guest, index.settings);
  return [
    ...(needsForbiddenRestart(guest, index.settings) ? (['RestartContainers'] as const) : []),
    ...(copy ? ([copy.isReplicated ? 'UseReplicas' : 'CopyLocalDisks'] as const) : []),
  ];
}

/**
 * Returns why the guest must stay because of other guests that Proxmox HA would also move. HA moves all
 * guests of a positive affinity rule as a group, in one migration.
 *
 * - The Cslb strategy never moves such a group.
 * - The Optimize strategy moves the members that share a node, if all of them may leave that node.
 * - If the group is split across two nodes, the members on one node may only move to the other node.
 * - If Proxmox has reported which guests would move along, that list must match the group.
 */
function companionBlock(guest: Guest, index: ClusterIndex, blockOf: typeof ownBlock): GuestBlock | undefined {
  if (index.settings.waiver?.liftsRules) return undefined;
  const partners = guest.ha === undefined ? [] : index.partnersOf(guest.vmid);
  const partnerSids = new Set(partners.flatMap((vmid) => [`vm:${vmid}`, `ct:${vmid}`]));
  const unknownSids = examined(guest)?.dependents?.filter((sid) => !partnerSids.has(sid)) ?? [];
  if (unknownSids.length > 0) return { kind: 'MovesWithOthers', others: unknownSids };
  if (partners.length === 0) return guest.ha && followerBlock([guest], index);
  const groupBlock = { kind: 'MovesWithOthers', others: partners.map((vmid) => `guest ${vmid}`) } as const;
  if (index.settings.strategy !== 'Optimize') return groupBlock;
  const companions = index.movesWith(guest.vmid);
  if (companions.length > MAX_COMPANIONS) return { ...groupBlock, most: MAX_COMPANIONS };
  const group = [guest, ...lookUpGuests(partners, index)];
  const movers = [guest, ...lookUpGuests(companions, index)];
  const allMayMove = movers.every(
    (each) => (each === guest || blockOf(each, index) === undefined) && matchesHaDependents(each, group),
  );
  return movers.length > companions.length && allMayMove && isPartToMove(movers, group, index.settings)
    ? followerBlock(movers, index)
    : groupBlock;
}

/** Returns the readable guests that Proxmox HA moves along with this guest. */
export function companionsOf({ vmid, ha }: Guest, index: ClusterIndex): readonly Guest[] {
  return ha === undefined ? [] : lookUpGuests(index.movesWith(vmid), index);
}

function lookUpGuests(vmids: readonly number[], index: ClusterIndex): readonly Guest[] {
  return vmids.flatMap((vmid) => index.guest(vmid) ?? []);
}

/**
 * Whether `part`, the members of an HA affinity group on one node, should move to join the other members. The
 * part on a drained node moves. If neither node is drained, the smaller part moves. A group on three or more
 * nodes stays, because HA would also move guests from nodes that the plan has not checked.
 */
function isPartToMove(
  part: readonly Guest[],
  group: readonly Guest[],
  { placement }: BalanceSettings,
): boolean {
  const others = group.filter((each) => !part.includes(each));
  const [partNode, otherNode, ...moreNodes] = new Set([...part, ...others].map(({ node }) => node));
  if (partNode === undefined || otherNode === undefined) return true;
  if (moreNodes.length > 0 || isDrained(otherNode, placement)) return false;
  if (isDrained(partNode, placement) || part.length < others.length) return true;
  return part.length === others.length && otherNode < partNode;
}

/**
 * Whether the guests that Proxmox reports as moving along with `guest` are exactly the other members of
 * `group`. Also true if Proxmox has reported no such list.
 */
function matchesHaDependents(guest: Guest, group: readonly Guest[]): boolean {
  const dependents = examined(guest)?.dependents;
  if (dependents === undefined) return true;
  const sids = new Set(dependents);
  const others = group.filter((each) => each !== guest);
  return sids.size === others.length && others.every((each) => sids.has(serviceId(each)));
}
