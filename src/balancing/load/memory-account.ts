import { sumBy } from '../../lib/collections.ts';
import type { Cluster, Guest, Load, OnlineNode } from '../model/cluster.ts';
import { ALL_GOALS, onlyRepairs } from '../model/goals.ts';
import type { BalanceSettings } from '../model/plan.ts';
import { comparedLoad, freedMemoryBytes, heldLoad, memoryDemandBytes } from './load.ts';
import { MIN_HOST_BYTES } from './vm-memory.ts';

/** The default minimum size of the ZFS ARC, as a fraction of the node's memory. */
export const MIN_ARC_FRACTION = 1 / 32;
/** The default maximum size of that cache on Proxmox VE 8, unless the installer has capped it. */
const MAX_ARC_FRACTION = 1 / 2;

type AccountSettings = Partial<Pick<BalanceSettings, 'zfsCacheBytes' | 'strategy' | 'goals' | 'placement'>>;

/**
 * Returns the cluster with the memory that each node truly uses. Every decision about memory starts here, and
 * then asks `freedMemoryBytes` and `requiredMemoryBytes` about the guests. Apply it once, to the stats as read.
 *
 * - What KSM saves is not in use, as in Proxmox.
 * - The ZFS cache is free, because ZFS releases it when guests need it.
 * - What is likely such a cache is no load, but no guest may count on it. In a maintenance, it is load.
 * - Swap is in use on a node that is actively swapping, which is short of memory whatever its stats show.
 *
 * @param options By default, `countsSwap` is false for the strategy Cslb, because pve-cslb ignores swap.
 */
export function accountMemory(
  cluster: Cluster,
  settings: AccountSettings,
  { countsSwap = settings.strategy !== 'Cslb' } = {},
): Cluster {
  const byNode = Map.groupBy(cluster.guests, ({ node }) => node);
  const nodes = cluster.nodes.map((node) => {
    if (node.availability !== 'Online') return node;
    const guests = byNode.get(node.name) ?? [];
    const uncached =
      mayGuessCache(settings) && hasLikelyCache(node, cluster)
        ? withoutLikelyCache(node, guests)
        : withoutCache(node, guests, settings.zfsCacheBytes);
    return withoutFreed(countsSwap ? withSwap(uncached) : uncached, node.assumedFreedBytes);
  });
  return { ...cluster, nodes };
}

/**
 * Takes the ZFS cache out of the node's usage. The cache may have shrunk since it was measured, and a stated size
 * is only its maximum. So the usage never falls below what the guests, the host and the smallest cache hold.
 */
function withoutCache(node: OnlineNode, guests: readonly Guest[], statedBytes = 0): OnlineNode {
  const { stats, average, earlier } = node;
  const { zfsCacheBytes: cacheBytes = statedBytes } = stats;
  const minCacheBytes = Math.min(MIN_ARC_FRACTION * stats.memoryTotalBytes, cacheBytes);
  const releasedBytes = cacheBytes - minCacheBytes;
  if (releasedBytes <= 0) return node;
  const inUse = (usedBytes: number, guestsBytes: number) =>
    Math.max(usedBytes - releasedBytes, Math.min(usedBytes, guestsBytes + MIN_HOST_BYTES + minCacheBytes));
  const averageGuestsBytes = averageHeldBytes(guests);
  const averageInUse = (load: Load) => ({
    ...load,
    memoryBytes: inUse(load.memoryBytes, averageGuestsBytes),
  });
  const memoryUsedBytes = inUse(stats.memoryUsedBytes, sumBy(guests, freedMemoryBytes));
  const mostUsedBytes = inUse(stats.memoryUsedBytes, sumBy(guests, memoryDemandBytes) - stats.ksmSharedBytes);
  const memoryDoubtfulBytes =
    stats.zfsCacheBytes === undefined
      ? Math.max(0, mostUsedBytes - memoryUsedBytes)
      : Math.min(stats.memoryDoubtfulBytes ?? 0, stats.memoryUsedBytes - memoryUsedBytes);
  return {
    ...node,
    stats: { ...stats, memoryUsedBytes, memoryDoubtfulBytes },
    ...(average && { average: averageInUse(average) }),
    ...(earlier && { earlier: averageInUse(earlier) }),
  };
}

/** A drain or a return fills nodes up to a limit, which it would exceed if it took a large service for a cache. */
function mayGuessCache({ zfsCacheBytes, goals = ALL_GOALS, placement }: AccountSettings): boolean {
  return zfsCacheBytes === undefined && !onlyRepairs({ goals }) && !placement?.drainNodes.length;
}

/** Whether the node's use beside its guests is likely a ZFS cache. Ceph's daemons or an unreadable guest would look the same. */
function hasLikelyCache(node: OnlineNode, { storages, unreadable }: Cluster): boolean {
  if (!hidesCache(node) || unreadable.some((guest) => guest.node === node.name)) return false;
  const own = storages.filter(({ nodes, inactiveNodes = [] }) =>
    [...nodes, ...inactiveNodes].includes(node.name),
  );
  return own.some(({ isZfs }) => isZfs) && !own.some(({ isCeph }) => isCeph);
}

/** Turns the largest cache that fits beside the node's guests into `memoryDoubtfulBytes`. */
function withoutLikelyCache(node: OnlineNode, guests: readonly Guest[]): OnlineNode {
  const uncached = withoutCache(node, guests, MAX_ARC_FRACTION * node.stats.memoryTotalBytes);
  const memoryDoubtfulBytes = node.stats.memoryUsedBytes - uncached.stats.memoryUsedBytes;
  return { ...uncached, stats: { ...uncached.stats, memoryDoubtfulBytes } };
}

/** Returns the memory that a node uses beside its guests, or undefined if one of them is unreadable. */
export function nonGuestBytes(
  { name, stats }: OnlineNode,
  { guests, unreadable }: Cluster,
): number | undefined {
  if (unreadable.some(({ node }) => node === name)) return undefined;
  const residents = guests.filter(({ node }) => node === name);
  return Math.max(0, stats.memoryUsedBytes - sumBy(residents, freedMemoryBytes));
}

/** Returns by how much `nonGuestBytes` exceeds its average, if that may be a ZFS cache that the node does not report, or 0. */
export function possibleCacheGrowthBytes(node: OnlineNode, cluster: Cluster): number {
  if (node.average === undefined || node.stats.zfsCacheBytes !== undefined) return 0;
  const residents = cluster.guests.filter((guest) => guest.node === node.name);
  const averageBytes = Math.max(0, node.average.memoryBytes - averageHeldBytes(residents));
  return Math.max(0, (nonGuestBytes(node, cluster) ?? 0) - averageBytes);
}

function averageHeldBytes(guests: readonly Guest[]): number {
  return sumBy(guests, (guest) => heldLoad(guest, comparedLoad(guest)).memoryBytes);
}

/** Lowers the node's present and average use of memory. */
export function withoutFreed(node: OnlineNode, freedBytes: number | undefined): OnlineNode {
  const { stats, average, earlier } = node;
  if (freedBytes === undefined) return node;
  const less = (bytes: number) => Math.max(0, bytes - freedBytes);
  return {
    ...node,
    stats: { ...stats, memoryUsedBytes: less(stats.memoryUsedBytes) },
    ...(average && { average: { ...average, memoryBytes: less(average.memoryBytes) } }),
    ...(earlier && { earlier: { ...earlier, memoryBytes: less(earlier.memoryBytes) } }),
  };
}

function withSwap(node: OnlineNode): OnlineNode {
  const { memoryUsedBytes, swappedBytes } = node.stats;
  if (swappedBytes === undefined) return node;
  return { ...node, stats: { ...node.stats, memoryUsedBytes: memoryUsedBytes + swappedBytes } };
}

/** Whether the node may have a ZFS cache of unknown size. A node that swaps has none left. */
export function hidesCache({ stats: { pveVersion, zfsCacheBytes, swappedBytes } }: OnlineNode): boolean {
  return Number.parseInt(pveVersion, 10) < 9 && zfsCacheBytes === undefined && swappedBytes === undefined;
}
