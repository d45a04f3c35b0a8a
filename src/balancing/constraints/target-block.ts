import { maxBy, sumBy, unique } from '../../lib/collections.ts';
import { expectedHiddenMemory, hiddenMemoriesOf, totalHiddenBytes } from '../load/hidden-memory.ts';
import { memoryDemandBytes } from '../load/load.ts';
import type { TargetBlock } from '../model/block.ts';
import {
  type ClusterNode,
  examined,
  type Guest,
  type NodeStats,
  type OnlineNode,
  onlineNodes,
  requiredMemoryBytes,
} from '../model/cluster.ts';
import { isDrained, isExcludedNode } from '../model/exclusions.ts';
import {
  type ExaminedGuest,
  type HardwareRequirements,
  isNeededToStart,
  type NeededRelease,
} from '../model/guest-examination.ts';
import { isWaived } from '../model/impasse.ts';
import { NO_PLACEMENT, type Placement } from '../model/placement.ts';
import type { BalanceSettings } from '../model/plan.ts';
import type { ClusterIndex } from '../rules/cluster-index.ts';
import { haTargetBlock } from '../rules/ha-placement.ts';
import { vouchesForNode } from '../rules/rule-types.ts';
import { architectureMismatch, cpuIncompatibility, type NodeCpu } from './cpu-compatibility.ts';
import { tieBlock } from './node-ties.ts';
import { placementTargetBlock } from './placement-block.ts';
import { fullStorage, isLocal, isVolumeUsed, unsizedObstacles } from './volumes.ts';

/** The minimum uptime of a target node. Before that, booting still distorts the node's stats. */
export const TARGET_UPTIME_SECONDS = 300;

/** Returns when a node reaches that uptime. Uptimes are seconds old, and a whole minute keeps a message the same from one reading to the next. */
export function targetUptimeAt(uptimeSeconds: number, now: number): number {
  return Math.ceil((now + (TARGET_UPTIME_SECONDS - uptimeSeconds) * 1_000) / 60_000) * 60_000;
}

const GIGABYTE_PAGES = 'hugepages of 1 GiB';

/**
 * Returns the first reason why a guest may not go to the target now, or undefined if it may. `guestBlock`
 * decides whether it may leave its own node. Capacity is checked last, because it changes most often.
 *
 * @param companions The guests that Proxmox HA moves along. All must be allowed on the target, and fit there.
 */
export function targetBlock(
  guest: Guest,
  target: ClusterNode,
  index: ClusterIndex,
  companions: readonly Guest[] = [],
): TargetBlock | undefined {
  if (target.availability !== 'Online') {
    return { kind: 'TargetUnavailable', why: `is not available: ${target.detail}` };
  }
  const why = whyNotATarget(target, index.settings);
  if (why !== undefined) return { kind: 'TargetUnavailable', why };
  return (
    persistentTargetBlock(guest, target, index, companions) ??
    capacityBlock([guest, ...companions], target, index)
  );
}

/** Returns why the target lacks the memory or the disk space for all of these guests. */
export function capacityBlock(
  guests: readonly Guest[],
  target: OnlineNode,
  index: ClusterIndex,
): TargetBlock | undefined {
  if (!hasFreeMemory(guests, target, index, index.settings.placement)) {
    const fitsWithoutReserve = hasFreeMemory(guests, target, index, NO_PLACEMENT);
    if (!fitsWithoutReserve) return { kind: 'NoRoom' };
    return hiddenMemoryBlock(guests, target, index) ?? { kind: 'NoRoom', isReserved: true };
  }
  const hiddenBlock = hiddenMemoryBlock(guests, target, index);
  if (hiddenBlock) return hiddenBlock;
  const storage = fullStorage(guests, target.name, index);
  if (storage === undefined) return undefined;
  const unsizedKeys = unsizedObstacles(guests, target.name, index);
  return { kind: 'StorageFull', storage, ...(unsizedKeys.length > 0 && { unsizedKeys }) };
}

/** Like `targetBlock`, but ignores the target's free capacity and whether it currently accepts guests. */
export function persistentTargetBlock(
  guest: Guest,
  target: OnlineNode,
  index: ClusterIndex,
  companions: readonly Guest[] = [],
): TargetBlock | undefined {
  const guests = [guest, ...companions];
  for (const each of guests) {
    const block =
      haTargetBlock(each, target.name, index) ??
      placementTargetBlock(each, target.name, index, guests) ??
      ownTargetBlock(each, target, index);
    if (block) return block;
  }
  return undefined;
}

/** Checks only the guest's own requirements, ignoring other guests and the target's free capacity. */
export function ownTargetBlock(
  guest: Guest,
  target: OnlineNode,
  index: ClusterIndex,
): TargetBlock | undefined {
  const node = index.node(guest.node);
  const source = node?.availability === 'Online' ? node.stats : undefined;
  if (isWaived(guest, index.settings)) {
    // No change of a guest lets it run on another architecture.
    const why = source && architectureMismatch(source, target.stats);
    return why === undefined ? undefined : { kind: 'CpuIncompatible', why };
  }
  const { replicationTargets } = guest;
  if (replicationTargets?.includes(target.name) === false) return { kind: 'NotReplicated' };
  const examination = examined(guest);
  const block =
    (examination && examinedBlock(guest, examination, target, index)) ??
    startBlock(guest, examination, source, target, index);
  if (block !== undefined) return block;
  const cpu = source ?? substituteCpu(guest, index);
  const why = cpu && cpuIncompatibility(examination?.cpu, cpu, target.stats);
  if (why !== undefined) return { kind: 'CpuIncompatible', why };
  return tieBlock(guest, target.name, index) ?? unavailableTargetBlock(guest, target, index.settings);
}

function unavailableTargetBlock(
  { unavailableTargets }: Guest,
  { name }: OnlineNode,
  { waiver }: BalanceSettings,
): TargetBlock | undefined {
  const entry = waiver?.usesAllTargets ? undefined : unavailableTargets?.find(({ node }) => node === name);
  return entry && { kind: 'TargetUnavailable', why: entry.why };
}

/** Returns why an online node accepts no guests, as a phrase that follows the node's name. */
export function whyNotATarget(
  node: OnlineNode,
  { exclusions, placement, avoidsFailedTargets, recentFailures, waiver }: BalanceSettings,
): string | undefined {
  if (isExcludedNode(node.name, exclusions)) return 'is excluded';
  if (isDrained(node.name, placement)) return 'is being drained';
  if (waiver?.usesAllTargets) return undefined;
  if (node.uptimeSeconds < TARGET_UPTIME_SECONDS) return 'has been up for less than 5 minutes';
  const isAvoided = avoidsFailedTargets && recentFailures?.targets.has(node.name);
  return node.noGuestsReason ?? (isAvoided ? 'has failed to receive a guest' : undefined);
}

function hasFreeMemory(
  guests: readonly Guest[],
  target: OnlineNode,
  index: ClusterIndex,
  placement: Placement,
): boolean {
  // Stopped guests need no memory, so they may also go to a node that is already too full.
  const activeGuests = guests.filter(({ status }) => status !== 'stopped');
  const demandBytes = activeGuests.reduce((sum, guest) => sum + requiredMemoryBytes(guest), 0);
  return activeGuests.length === 0 || availableMemoryBytes(target, index, placement) >= demandBytes;
}

/** Returns a block if pages from swap and balloons may exhaust the target's physical memory once all guests are there. */
export function hiddenMemoryBlock(
  guests: readonly Guest[],
  target: OnlineNode,
  index: ClusterIndex,
): TargetBlock | undefined {
  const hidden = [...expectedHiddenMemory(target, index), ...hiddenMemoriesOf(guests, index)];
  if (hidden.length === 0 || guests.every(({ status }) => status === 'stopped')) return undefined;
  const bytes = sumBy(guests, memoryDemandBytes) + totalHiddenBytes(hidden);
  return bytes <= availableMemoryBytes(target, index, NO_PLACEMENT) ? undefined : { kind: 'NoRoom', hidden };
}

/** Returns a node's free memory minus its reserve and incoming migrations. The result may be negative. */
export function availableMemoryBytes(
  target: OnlineNode,
  index: ClusterIndex,
  { memoryReserveFraction }: Placement = index.settings.placement,
): number {
  const { memoryTotalBytes, memoryUsedBytes, memoryDoubtfulBytes = 0 } = target.stats;
  const reserve = memoryTotalBytes * memoryReserveFraction;
  return (
    memoryTotalBytes - memoryUsedBytes - memoryDoubtfulBytes - reserve - index.incomingBytes(target.name)
  );
}

/** Returns why the guest's storages, Proxmox's own check or a local snapshot rule out the target. */
function examinedBlock(
  guest: Guest,
  { allowedNodes, refusals, volumes }: ExaminedGuest,
  { name }: OnlineNode,
  index: ClusterIndex,
): TargetBlock | undefined {
  for (const volume of volumes) {
    if (volume.storage === undefined) continue;
    const storage = index.storage(volume.storage);
    if (storage?.nodes.includes(name)) continue;
    // Accept a storage that the Proxmox user cannot see if PVE has listed the VM's allowed nodes. That list
    // covers the storages of attached disks, and nothing speaks against those of the others.
    if (storage === undefined && guest.type === 'qemu' && allowedNodes !== undefined) continue;
    const isInactive = storage?.inactiveNodes?.includes(name) === true;
    // Proxmox has to reach a shared storage only for the volumes that the guest uses.
    if (isInactive && !isVolumeUsed(volume)) continue;
    return {
      kind: 'StorageUnavailable',
      volume,
      visible: storage !== undefined,
      ...(isInactive && { isInactive }),
    };
  }
  const reasons = refusals.find(({ node }) => node === name)?.reasons ?? [];
  if (reasons.length > 0) return { kind: 'TargetNotAllowed', reasons };
  if (allowedNodes !== undefined && !allowedNodes.includes(name)) {
    return { kind: 'TargetNotAllowed', reasons: ['it is not among the allowed nodes'] };
  }
  const snapshot = volumes.find(
    (volume) =>
      volume.kind === 'Disk' &&
      volume.inSnapshot &&
      isLocal(volume, index) &&
      !(volume.replicated && guest.replicationTargets?.includes(name)),
  );
  return snapshot && { kind: 'LocalSnapshot', volume: snapshot };
}

/** The CPU flags of all online nodes, cached because every target needs them. */
const clusterCpuFlags = new WeakMap<ClusterIndex, readonly string[]>();

/**
 * Returns a substitute for the source node's CPU, because a guest that does not exist yet has no source node.
 * The substitute has every feature that any online node has.
 */
function substituteCpu({ hypothetical }: Guest, index: ClusterIndex): NodeCpu | undefined {
  if (hypothetical === undefined) return undefined;
  const cpuFlags =
    clusterCpuFlags.get(index) ?? unique(onlineNodes(index).flatMap(({ stats }) => stats.cpuFlags));
  clusterCpuFlags.set(index, cpuFlags);
  return { architecture: hypothetical.architecture, cpuModel: '', cpuFlags };
}

/**
 * Returns why the guest could not start on the target, or could later need more memory than the target has.
 * Proxmox checks none of this before a migration (docs/development/proxmox-api.md §6.6). If the start fails,
 * a VM keeps running on the source node, but a container stays down.
 *
 * @param source The stats of the guest's current node, or undefined if they are unknown.
 */
function startBlock(
  guest: Guest,
  examination: ExaminedGuest | undefined,
  source: NodeStats | undefined,
  { name, stats }: OnlineNode,
  index: ClusterIndex,
): TargetBlock | undefined {
  const vcpus = Math.max(guest.cpuCount, examination?.needs?.vcpus ?? 0);
  // A container can start on a node with fewer CPUs than it is configured with.
  if (guest.type === 'qemu' && vcpus > stats.cpuThreads) return { kind: 'TooFewCpus' };
  // Skip the check of configured memory if the guest is too large even for its current node. The guest's
  // actual usage is still checked by `hasFreeMemory`.
  const fitsNow = source === undefined || guest.memoryMaxBytes <= source.memoryTotalBytes;
  if (fitsNow && guest.memoryMaxBytes > stats.memoryTotalBytes) return { kind: 'TooLittleMemory' };
  const release = examination?.neededRelease;
  if (release && isTooOld(stats, release, source)) return { kind: 'ReleaseTooOld', ...release };
  const hardware = examination?.needs && missingHardware(examination.needs, source, stats);
  if (hardware !== undefined) return { kind: 'HardwareMissing', what: hardware };
  // No API reports which nodes reserved 1 GiB pages at boot. So require a Pin rule that names the target, as
  // the user's confirmation that the target has such pages.
  const isPinned = () =>
    index.placementRules.some((rule) => vouchesForNode(rule, name) && rule.vmids.includes(guest.vmid));
  if (needsGigabytePages(examination?.needs, source, stats) && source !== undefined && !isPinned()) {
    return { kind: 'HardwareMissing', what: GIGABYTE_PAGES, unknown: true };
  }
  const lack = examination?.lacks.find(
    (each) => each.node === name && (guest.status !== 'stopped' || isNeededToStart(each)),
  );
  if (lack === undefined) return undefined;
  return lack.kind === 'Network'
    ? { kind: 'NetworkMissing', network: lack.network, ...(lack.defect && { defect: lack.defect }) }
    : { kind: 'QemuTooOld', machine: lack.machine, newest: lack.newest };
}

/**
 * Whether the target is too old for an option. Options reach the packages shortly before their release, so a target
 * with the source's release counts as new enough.
 */
function isTooOld(target: NodeStats, { release }: NeededRelease, source: NodeStats | undefined): boolean {
  const isOlderThan = (version: string) => releaseNumber(target.pveVersion) < releaseNumber(version);
  return (
    isOlderThan(release) &&
    (source === undefined || source.pveVersion === '' || isOlderThan(source.pveVersion))
  );
}

/** Turns a version such as `9.1.2` into a number that orders its release. An unknown version is NaN. */
function releaseNumber(version: string): number {
  const [major = Number.NaN, minor = 0] = version.split('.').map((part) => Number.parseInt(part, 10));
  return major * 1_000 + minor;
}

function missingHardware(
  needs: HardwareRequirements,
  source: NodeStats | undefined,
  target: NodeStats,
): string | undefined {
  const { cpus, numaNodes } = needs;
  if (cpus > target.cpuThreads) return `CPU ${cpus - 1}`;
  // PVE does not report NUMA nodes. Assume that the target has one NUMA node per socket, or as many as the
  // source if both have the same hardware.
  if (numaNodes > target.cpuSockets && !isSameHardware(source, target)) return `NUMA node ${numaNodes - 1}`;
  return needsGigabytePages(needs, source, target) && lacksGigabytePages(target) ? GIGABYTE_PAGES : undefined;
}

function needsGigabytePages(
  needs: HardwareRequirements | undefined,
  source: NodeStats | undefined,
  target: NodeStats,
): boolean {
  if (needs?.hugepages !== 'Gigabyte') return false;
  return !(needs.acceptsSmallPages && lacksGigabytePages(source ?? target) && lacksGigabytePages(target));
}

function lacksGigabytePages({ cpuFlags }: NodeStats): boolean {
  return cpuFlags.length > 0 && !cpuFlags.includes('pdpe1gb');
}

function isSameHardware(source: NodeStats | undefined, target: NodeStats): boolean {
  return (
    source !== undefined &&
    source.cpuModel === target.cpuModel &&
    source.cpuSockets === target.cpuSockets &&
    source.cpuThreads === target.cpuThreads
  );
}

/** Returns a block if one of the guests has recently left the target. It names the time at which all may return. */
export function returnBlock(guests: readonly Guest[], target: ClusterNode): TargetBlock | undefined {
  const bans = guests.flatMap(({ returnBans = [] }) => returnBans.filter(({ node }) => node === target.name));
  const longestBan = maxBy(bans, ({ until }) => Date.parse(until));
  return longestBan && { kind: 'LeftLately', until: longestBan.until };
}
