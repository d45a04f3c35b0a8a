import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { sumBy } from '../../../src/lib/collections.ts';
import { container, ordinaryCluster, vm } from '../../../test/support/maintenance/ordinary-clusters.ts';
import { isProtected, withHa } from './draw-ha.ts';
import { drawCpuSteps, HOST_CPUS, type Range } from './draw-load.ts';
import { diceFor } from './lots.ts';
import { BACKUP_SCHEDULES, type DrawnSite, LINK_MIB, largestCache, nodeNames } from './site.ts';

/** The share of their memory that the first, the middle and the last nodes use. A maintenance needs room for a node's guests. */
const MEMORY_USE: Readonly<Record<DrawnSite['shortage'], readonly [Range, Range, Range]>> = {
  memory: [
    [0.85, 0.95],
    [0.6, 0.8],
    [0.3, 0.55],
  ],
  cpu: [
    [0.7, 0.85],
    [0.6, 0.8],
    [0.3, 0.5],
  ],
  none: [
    [0.4, 0.55],
    [0.4, 0.55],
    [0.3, 0.45],
  ],
};
/** The same shares at a tight HA site. Two nodes can just hold all guests, and the second is the fullest. */
const TIGHT_MEMORY_USE: readonly [Range, Range, Range] = [
  [0.5, 0.6],
  [0.62, 0.72],
  [0.4, 0.5],
];
/** The share of its memory that each node of an even site uses. */
const EVEN_MEMORY_USE: Range = [0.55, 0.8];
/** A node's tiny guests take this share of its guests' memory. */
const TINY_GUESTS_SHARE = 0.15;
const TINY_GUEST: Omit<DrawnGuest, 'isContainer'> = { usedGiB: 0.4, diskGiB: 4, share: 0.002 };
/** The share of its node's load that a guest with as many vCPUs as that node causes. */
const WIDE_GUEST_SHARE = 0.4;
const HOST_GIB = 2;
const UPTIME = '900h';

export function drawCluster(site: DrawnSite): ScenarioDocument {
  const { cpus, memoryGiB, linkGbit, limitMiB } = site.hardware;
  const names = nodeNames(site.hardware);
  const schedule = BACKUP_SCHEDULES[site.backups];
  const guests = names.flatMap((name, position) => drawGuests(site, name, position));
  const cluster = ordinaryCluster(guests, {
    seed: site.seed,
    ...(site.cache && { cluster: { name: 'lab', version: site.cache.version } }),
    replication: guests.flatMap((guest) => replicationOf(guest, site)),
    nodes: names.map((name, position) => ({
      name,
      cpus,
      memory: `${memoryGiB}Gi`,
      base: { cpu: HOST_CPUS },
      backlogs: true,
      loadPerBusyCpu: site.loadPerBusyCpu,
      tasksInIoWait: position === 0 && site.saturation === 'I/O wait' ? cpus : 0,
      uptime: UPTIME,
      newKernel: '7.0.9-1-pve',
      ...(site.cache && { zfsCache: largestCache(site.cache, site.hardware), zfsCacheAtStart: '256Mi' }),
    })),
    migrationBandwidth: `${LINK_MIB[linkGbit]}Mi`,
    backupJobs: schedule === undefined ? [] : [{ id: site.backups, schedule }],
    options: limitMiB === undefined ? {} : { bwlimit: `migration=${limitMiB * 1_024}` },
  });
  return site.ha ? withHa(cluster, site.ha) : cluster;
}

function replicationOf(guest: GuestDocument, { quirks: { replicas }, hardware }: DrawnSite) {
  const { vmid, node } = guest;
  if (replicas === undefined || !isProtected(guest)) return [];
  const fault = replicas === 'failing' && (vmid % 100) % 3 === 0 && { error: 'out of space' };
  return nodeNames(hardware)
    .filter((name) => name !== node)
    .map((target) => ({ guest: vmid, target, ...fault }));
}

function drawGuests(site: DrawnSite, node: string, position: number): readonly GuestDocument[] {
  const { cpus, largestDiskGiB } = site.hardware;
  const sizes = drawSizes(site, node, position);
  const hasWideGuest = position === 0 && site.saturation === 'wide guest';
  const isExact = site.saturation !== undefined || site.evenCpuShare !== undefined;
  const guests = isExact ? withExactShares(sizes, hasWideGuest) : sizes;
  return guests.map(({ isContainer, usedGiB, diskGiB, share }, number) => {
    const vmid = 100 * (position + 1) + number;
    const steps = drawCpuSteps(site, { vmid, position, share });
    const peakCpus = Math.ceil(Math.max(...steps.map(({ value }) => value)));
    // Proxmox reports all of the node's CPUs for a container without a limit.
    const hasAllCpus = isContainer ? site.saturation === 'unlimited CTs' : hasWideGuest && number === 0;
    const disk = { storage: largestDiskGiB === undefined ? 'ceph' : 'zfs', size: `${diskGiB}Gi` };
    const hasUnusedDisk = site.quirks.hasUnsizedDisks && number % 2 === 1;
    return (isContainer ? container : vm)(vmid, node, Math.ceil(usedGiB), {
      cpus: hasAllCpus ? cpus : Math.min(cpus, peakCpus + 1),
      uptime: UPTIME,
      config: { onboot: 1 },
      demand: { cpu: { steps }, memory: `${Math.round(usedGiB * 1_024)}Mi` },
      cpuNoise: site.cpuNoise,
      disks: hasUnusedDisk ? [disk, { ...disk, kind: 'unused' }] : [disk],
    });
  });
}

interface DrawnGuest {
  readonly isContainer: boolean;
  readonly usedGiB: number;
  readonly diskGiB: number;
  /** The guest's share of its node's CPU load. */
  readonly share: number;
}

/** Scales the shares to a sum of 1, so that the node's demand stays within its narrow range. */
function withExactShares(guests: readonly DrawnGuest[], isFirstWide: boolean): readonly DrawnGuest[] {
  const wide = guests.slice(0, Number(isFirstWide)).map((guest) => ({ ...guest, share: WIDE_GUEST_SHARE }));
  const others = guests.slice(wide.length);
  const factor = (1 - wide.length * WIDE_GUEST_SHARE) / sumBy(others, ({ share }) => share);
  return [...wide, ...others.map((guest) => ({ ...guest, share: factor * guest.share }))];
}

/** Fills a node with guests. Their CPU load is roughly in proportion to their memory. */
function drawSizes(site: DrawnSite, node: string, position: number): readonly DrawnGuest[] {
  const { nodeCount, memoryGiB, largestDiskGiB } = site.hardware;
  const { pick, between } = diceFor(site.seed, `guests of ${node}`);
  const [first, middle, last] = site.ha?.isTight ? TIGHT_MEMORY_USE : MEMORY_USE[site.shortage];
  const otherRange = position === nodeCount - 1 || site.saturation !== undefined ? last : middle;
  const usedShare =
    site.evenCpuShare === undefined
      ? between(...(position === 0 ? first : otherRange))
      : diceFor(site.seed, 'even memory').between(...EVEN_MEMORY_USE);
  const allGiB = usedShare * memoryGiB - HOST_GIB;
  const tinyCount = site.quirks.hasTinyGuests
    ? Math.round((TINY_GUESTS_SHARE * allGiB) / TINY_GUEST.usedGiB)
    : 0;
  const totalGiB = allGiB - tinyCount * TINY_GUEST.usedGiB;
  const guests: DrawnGuest[] = [];
  for (let leftGiB = totalGiB; leftGiB > 0.5;) {
    const hasLargestDisk = position === 0 && guests.length === 0;
    const isContainer = between(0, 1) < site.containerShare && !hasLargestDisk;
    const usedGiB = Math.min(leftGiB, pick(isContainer ? [2, 3, 4] : [3, 4, 4, 6]) * between(0.85, 0.98));
    const ordinaryDiskGiB = pick(isContainer ? [8, 16] : [16, 32, 32]);
    const diskGiB = hasLargestDisk ? (largestDiskGiB ?? ordinaryDiskGiB) : ordinaryDiskGiB;
    guests.push({ isContainer, usedGiB, diskGiB, share: (usedGiB / totalGiB) * between(0.8, 1.2) });
    leftGiB -= usedGiB;
  }
  const drawTiny = () => ({ ...TINY_GUEST, isContainer: between(0, 1) < site.containerShare });
  return [...guests, ...Array.from({ length: tinyCount }, drawTiny)];
}
