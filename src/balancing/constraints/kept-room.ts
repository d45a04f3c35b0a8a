import { GIB } from '../../lib/bytes.ts';
import { descending, getOrCreate, sumBy } from '../../lib/collections.ts';
import { guestsUnderWayTo } from '../load/hidden-memory.ts';
import { MAX_BYTES, memoryDemandBytes } from '../load/load.ts';
import { hidesCache, MIN_ARC_FRACTION } from '../load/memory-account.ts';
import { fullBytes, MIN_HOST_BYTES } from '../load/vm-memory.ts';
import { type Guest, hasHugepages, type OnlineNode, onlineNodes } from '../model/cluster.ts';
import { isOpen } from '../model/exclusions.ts';
import { onlyRepairs } from '../model/goals.ts';
import { byVmid } from '../model/order.ts';
import { needsRoom, roomHolders } from '../model/room-facts.ts';
import type { ClusterIndex } from '../rules/cluster-index.ts';
import type { Budget } from './budget.ts';
import { eventualMemoryBytes, WARM_UP_SECONDS } from './overcommitment.ts';

/** A node keeps room for itself and for all its guests at their full size (docs/development/decisions/kept-room.md). */

/** What a host uses beyond this fraction of its memory counts as ZFS cache, if the size of that cache is unknown. */
const MAX_UNEXPLAINED_FRACTION = 0.2;

/** A guest that uses this fraction of its memory has little left to grow. */
const WARM_FRACTION = 0.8;

/** Whether the nodes keep room in plans with these settings, so that those plans need `Cluster.roomFacts`. */
export function keepsRoom(index: ClusterIndex): boolean {
  const { memoryOvercommitRatio = Number.POSITIVE_INFINITY } = index.settings.placement;
  return memoryOvercommitRatio <= 1 && !onlyRepairs(index.settings);
}

type RoomBudget = Budget<'HostRoom' | 'StoppedRoom'>;

/** Returns no budget if the nodes keep no room. */
export function measureKeptRoom(index: ClusterIndex): readonly RoomBudget[] {
  const { roomFacts, guests } = index.cluster;
  if (roomFacts === undefined || !keepsRoom(index)) return [];
  const mayRun = ({ vmid, template }: Guest) => !template && needsRoom(vmid, roomFacts);
  const byNode = Map.groupBy(guests.filter(mayRun), ({ node }) => node);
  const guestsOn = (node: string) => byNode.get(node) ?? [];
  const stoppedOn = (node: string) =>
    guestsOn(node)
      .filter(({ status }) => status === 'stopped')
      .sort(byVmid)
      .sort(descending(({ memoryMaxBytes }) => memoryMaxBytes));
  const block: RoomBudget['block'] = ({ name }) => ({
    kind: 'Overcommitted',
    ...roomHolders(stoppedOn(name), roomFacts),
  });
  function budget(
    limit: RoomBudget['limit'],
    bytesOf: (guest: Guest) => number,
    capacityBytesOf: (node: OnlineNode) => number,
  ): RoomBudget {
    const taken = (guest: Guest) => (mayRun(guest) ? Math.min(MAX_BYTES, bytesOf(guest)) / GIB : 0);
    const known = new Map<string, number>();
    const left = (node: OnlineNode) =>
      getOrCreate(known, node.name, () => {
        if (limit === 'StoppedRoom' && stoppedOn(node.name).length === 0) return Number.POSITIVE_INFINITY;
        const expected = [...guestsOn(node.name), ...guestsUnderWayTo(node.name, index)];
        // A node without room can still trade guests.
        return Math.max(0, capacityBytesOf(node) / GIB - sumBy(expected, taken));
      });
    return { limit, left, taken, freed: taken, block };
  }
  const besidesHost = (node: OnlineNode) =>
    node.stats.memoryTotalBytes - hostBytesOf(node, guestsOn(node.name), index);
  const sizeBytes = (guest: Guest) =>
    guest.status === 'stopped'
      ? (roomFacts.containerBytes?.get(guest.vmid) ?? guest.memoryMaxBytes)
      : eventualMemoryBytes(guest);
  const grownBytes = (guest: Guest) =>
    guest.type === 'qemu' ? fullBytes({ maxBytes: guest.memoryMaxBytes }) : sizeBytes(guest);
  const usedBytes = (guest: Guest) =>
    guest.status === 'stopped' ? grownBytes(guest) : memoryDemandBytes(guest);
  // The guests' own figures count the pages that KSM has merged several times.
  const withMerged = (node: OnlineNode) => {
    const { memoryTotalBytes, memoryUsedBytes, ksmSharedBytes } = node.stats;
    const seemsFreeBytes = besidesHost(node) - sumBy(guestsOn(node.name), memoryDemandBytes);
    return (
      besidesHost(node) +
      Math.min(ksmSharedBytes, Math.max(0, memoryTotalBytes - memoryUsedBytes - seemsFreeBytes))
    );
  };
  const byUse = budget('StoppedRoom', usedBytes, withMerged);
  const isOvercommitted = !holdsConfiguredSizes(index);
  const unreadNode = isOvercommitted ? findUnreadNode(index) : undefined;
  if (isOvercommitted && unreadNode === undefined) return [byUse];
  const grown = budget('HostRoom', grownBytes, besidesHost);
  return [
    // Trading a guest that is only small so far for a warm one would even out the memory for a few hours at most.
    { ...grown, unreadNode, freed: (guest) => (isWarmingUp(guest) ? 0 : grown.taken(guest)) },
    { ...budget('StoppedRoom', sizeBytes, ({ stats }) => stats.memoryTotalBytes), unreadNode },
    byUse,
  ];
}

/** Whether the open nodes together could hold their running guests at full size. If not, every node might be closed. */
function holdsConfiguredSizes({ cluster, settings }: ClusterIndex): boolean {
  const nodes = onlineNodes(cluster).filter(({ name }) => isOpen(name, settings));
  const names = new Set(nodes.map(({ name }) => name));
  const guests = cluster.guests.filter(({ node }) => names.has(node));
  return sumBy(guests, eventualMemoryBytes) <= sumBy(nodes, ({ stats }) => stats.memoryTotalBytes);
}

/** Returns an open node without stats, which may have the memory that the other nodes lack. */
function findUnreadNode({ cluster, settings }: ClusterIndex): string | undefined {
  return cluster.nodes.find(({ name, availability }) => availability === 'Unknown' && isOpen(name, settings))
    ?.name;
}

function isWarmingUp(guest: Guest): boolean {
  const { status, uptimeSeconds, memoryMaxBytes } = guest;
  return (
    status !== 'stopped' &&
    uptimeSeconds < WARM_UP_SECONDS &&
    memoryDemandBytes(guest) < WARM_FRACTION * memoryMaxBytes
  );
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
    (cluster.roomFacts?.hostBytes.get(node.name) ?? 0) -
    sumBy(guests.filter(hasHugepages), memoryDemandBytes);
  if (hidesCache(node) && settings.zfsCacheBytes === undefined)
    return Math.max(MIN_HOST_BYTES, Math.min(measuredBytes, MAX_UNEXPLAINED_FRACTION * memoryTotalBytes));
  const statedCacheBytes = reportedCacheBytes === undefined ? (settings.zfsCacheBytes ?? 0) : 0;
  const leastCacheBytes = Math.min(
    reportedCacheBytes ?? statedCacheBytes,
    MIN_ARC_FRACTION * memoryTotalBytes,
  );
  return Math.max(MIN_HOST_BYTES, measuredBytes - statedCacheBytes) + leastCacheBytes;
}
