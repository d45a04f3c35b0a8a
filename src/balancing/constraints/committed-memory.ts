import { GIB } from '../../lib/bytes.ts';
import { descending, getOrCreate, sumBy } from '../../lib/collections.ts';
import { guestsUnderWayTo } from '../load/hidden-memory.ts';
import { MAX_BYTES, memoryDemandBytes } from '../load/load.ts';
import { hidesCache, MIN_ARC_FRACTION } from '../load/memory-account.ts';
import { fullBytes, MIN_HOST_BYTES } from '../load/vm-memory.ts';
import { type Guest, hasHugepages, type OnlineNode, onlineNodes } from '../model/cluster.ts';
import { type Commitments, labelClaimants, needsRoom } from '../model/commitments.ts';
import { isOpen } from '../model/exclusions.ts';
import { onlyRepairs } from '../model/goals.ts';
import { isRunningContainer } from '../model/guest-activity.ts';
import { byVmid } from '../model/order.ts';
import type { ClusterIndex } from '../rules/cluster-index.ts';
import type { Budget } from './budget.ts';
import { containerNeedBytes, eventualMemoryBytes, WARM_UP_SECONDS } from './overcommitment.ts';

/** A node commits memory for itself and for all its guests at their full size (docs/development/decisions/committed-memory.md). */

/** What a host uses beyond this fraction of its memory counts as ZFS cache, if the size of that cache is unknown. */
const MAX_UNEXPLAINED_FRACTION = 0.2;

/** A guest that uses this fraction of its memory has little left to grow. */
const WARM_FRACTION = 0.8;

/** A message names a node's running containers only if their claim is this fraction of its memory, so that it matters. */
const NAMED_CLAIM_FRACTION = 0.05;

/** Whether the nodes commit memory in plans with these settings, so that those plans need `Cluster.commitments`. */
export function commitsMemory(index: ClusterIndex): boolean {
  const { memoryOvercommitRatio = Number.POSITIVE_INFINITY } = index.settings.placement;
  return memoryOvercommitRatio <= 1 && !onlyRepairs(index.settings);
}

type CommittedBudget = Budget<'CommittedToGrowth' | 'CommittedToStarts'>;

/**
 * Returns these budgets in GiB, or none if the nodes commit no memory. An overcommitted cluster gets only the last one,
 * unless the size of a node is unknown.
 * - `CommittedToGrowth`: a node's guests must fit at their full size, beside what the host uses.
 * - `CommittedToStarts` by size: on a node with a stopped guest, the guests' sizes must fit into the node's total memory.
 * - `CommittedToStarts` by use: the stopped guests and the containers' peaks must fit beside what is in use now.
 */
export function measureCommittedMemory(index: ClusterIndex): readonly CommittedBudget[] {
  const { commitments, guests } = index.cluster;
  if (commitments === undefined || !commitsMemory(index)) return [];
  const mayRun = (guest: Guest) => needsRoom(guest, commitments);
  const guestsByNode = Map.groupBy(guests.filter(mayRun), ({ node }) => node);
  const claimantsOn = (node: string) => guestsByNode.get(node) ?? [];
  const hasStoppedGuest = (node: string) => claimantsOn(node).some(({ status }) => status === 'stopped');
  const block: CommittedBudget['block'] = (node) => ({
    kind: 'Overcommitted',
    ...labelClaimants(holdersOn(node, claimantsOn(node.name), commitments), commitments),
  });
  function budget(
    limit: CommittedBudget['limit'],
    bytesOf: (guest: Guest) => number,
    capacityBytesOf: (node: OnlineNode) => number,
    appliesTo: (node: string) => boolean,
  ): CommittedBudget {
    const takenGib = (guest: Guest) => (mayRun(guest) ? Math.min(MAX_BYTES, bytesOf(guest)) / GIB : 0);
    const leftByNode = new Map<string, number>();
    const leftGib = (node: OnlineNode) =>
      getOrCreate(leftByNode, node.name, () => {
        if (!appliesTo(node.name)) return Number.POSITIVE_INFINITY;
        const expectedGuests = [...claimantsOn(node.name), ...guestsUnderWayTo(node.name, index)];
        // The result is never negative, so that a node without room can still trade equal guests.
        return Math.max(0, capacityBytesOf(node) / GIB - sumBy(expectedGuests, takenGib));
      });
    return { limit, left: leftGib, taken: takenGib, freed: takenGib, block };
  }
  const bytesForGuests = (node: OnlineNode) =>
    node.stats.memoryTotalBytes - hostBytesOf(node, claimantsOn(node.name), index);
  const sizeBytes = (guest: Guest) =>
    guest.type === 'lxc' ? containerNeedBytes(guest, commitments) : guest.memoryMaxBytes;
  const grownBytes = (guest: Guest) =>
    guest.type === 'qemu' ? fullBytes({ maxBytes: guest.memoryMaxBytes }) : sizeBytes(guest);
  // A running VM or a new container may never grow, so it counts with its use. A container with a history counts with its peak.
  const usedBytes = (guest: Guest) =>
    guest.status === 'stopped' || (guest.type === 'lxc' && hasPeakHistory(guest, commitments))
      ? grownBytes(guest)
      : memoryDemandBytes(guest);
  // Each guest's use includes the pages that KSM has merged, so the memory that KSM really frees is added back.
  const bytesWithKsm = (node: OnlineNode) => {
    const { memoryTotalBytes, memoryUsedBytes, ksmSharedBytes } = node.stats;
    const seemsFreeBytes = bytesForGuests(node) - sumBy(claimantsOn(node.name), memoryDemandBytes);
    return (
      bytesForGuests(node) +
      Math.min(ksmSharedBytes, Math.max(0, memoryTotalBytes - memoryUsedBytes - seemsFreeBytes))
    );
  };
  // A container brings its peak to any target, so `budgetByUse` then applies to nodes without a stopped guest too.
  const hasContainers = guests.some(isRunningContainer);
  const budgetByUse = budget(
    'CommittedToStarts',
    usedBytes,
    bytesWithKsm,
    (node) => hasContainers || hasStoppedGuest(node),
  );
  const isOvercommitted = !holdsConfiguredSizes(index, commitments);
  const unreadNode = isOvercommitted ? findUnreadNode(index) : undefined;
  if (isOvercommitted && unreadNode === undefined) return [budgetByUse];
  const growth = budget('CommittedToGrowth', grownBytes, bytesForGuests, () => true);
  return [
    // Trading a guest that is only small so far for a warm one would even out the memory for a few hours at most.
    { ...growth, unreadNode, freed: (guest) => (isWarmingUp(guest, commitments) ? 0 : growth.taken(guest)) },
    {
      ...budget('CommittedToStarts', sizeBytes, ({ stats }) => stats.memoryTotalBytes, hasStoppedGuest),
      unreadNode,
    },
    budgetByUse,
  ];
}

/** Whether the open nodes together could hold their running guests at full size. If not, every node might refuse guests. */
function holdsConfiguredSizes({ cluster, settings }: ClusterIndex, facts: Commitments): boolean {
  const nodes = onlineNodes(cluster).filter(({ name }) => isOpen(name, settings));
  const names = new Set(nodes.map(({ name }) => name));
  const guests = cluster.guests.filter(({ node }) => names.has(node));
  return (
    sumBy(guests, (guest) => eventualMemoryBytes(guest, facts)) <=
    sumBy(nodes, ({ stats }) => stats.memoryTotalBytes)
  );
}

/** Returns an open node without stats, which may have the memory that the other nodes lack. */
function findUnreadNode({ cluster, settings }: ClusterIndex): string | undefined {
  return cluster.nodes.find(({ name, availability }) => availability === 'Unknown' && isOpen(name, settings))
    ?.name;
}

/** Whether a container has a history, even if that has not been read. */
function hasPeakHistory(
  { vmid }: Guest,
  { containerBytes, deferredVmids, unreadVmids }: Commitments,
): boolean {
  return [containerBytes, deferredVmids, unreadVmids].some((vmids) => vmids?.has(vmid));
}

function isWarmingUp(guest: Guest, facts: Commitments): boolean {
  const { type, status, uptimeSeconds, memoryMaxBytes } = guest;
  if (status === 'stopped' || (type === 'lxc' && hasPeakHistory(guest, facts))) return false;
  return uptimeSeconds < WARM_UP_SECONDS && memoryDemandBytes(guest) < WARM_FRACTION * memoryMaxBytes;
}

/** Returns the stopped guests and the containers that a node commits memory for, the largest claim first. */
function holdersOn({ stats }: OnlineNode, guests: readonly Guest[], facts: Commitments): readonly Guest[] {
  const claimedBytes = (guest: Guest) =>
    guest.type === 'lxc' ? containerNeedBytes(guest, facts) - memoryDemandBytes(guest) : guest.memoryMaxBytes;
  const containers = guests.filter((guest) => isRunningContainer(guest) && claimedBytes(guest) > 0);
  const namesContainers = sumBy(containers, claimedBytes) >= NAMED_CLAIM_FRACTION * stats.memoryTotalBytes;
  const stoppedGuests = guests.filter(({ status }) => status === 'stopped');
  return [...stoppedGuests, ...(namesContainers ? containers : [])]
    .sort(byVmid)
    .sort(descending(claimedBytes));
}

/** Returns the memory that the node itself cannot give to guests. */
function hostBytesOf(
  node: OnlineNode,
  guests: readonly Guest[],
  { cluster, settings }: ClusterIndex,
): number {
  const { memoryTotalBytes, zfsCacheBytes: reportedCacheBytes } = node.stats;
  // Proxmox reports hugepages as part of the host, and not of their VM.
  const measuredBytes =
    (cluster.commitments?.hostBytes.get(node.name) ?? 0) -
    sumBy(guests.filter(hasHugepages), memoryDemandBytes);
  if (hidesCache(node) && settings.zfsCacheBytes === undefined)
    return Math.max(MIN_HOST_BYTES, Math.min(measuredBytes, MAX_UNEXPLAINED_FRACTION * memoryTotalBytes));
  const assumedCacheBytes = reportedCacheBytes === undefined ? (settings.zfsCacheBytes ?? 0) : 0;
  const leastCacheBytes = Math.min(
    reportedCacheBytes ?? assumedCacheBytes,
    MIN_ARC_FRACTION * memoryTotalBytes,
  );
  return Math.max(MIN_HOST_BYTES, measuredBytes - assumedCacheBytes) + leastCacheBytes;
}
