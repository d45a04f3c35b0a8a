import type { Cluster, Guest, Load, OnlineNode } from '../model/cluster.ts';
import type { BalanceSettings } from '../model/plan.ts';
import { comparedLoad, currentLoad, currentNodeLoad, sumOfLoads } from './load.ts';

/** The default minimum size of the ZFS ARC, as a fraction of the node's memory. */
const MIN_ARC_FRACTION = 1 / 32;

/**
 * Counts the ZFS ARC as free memory, because ZFS releases it when guests need it. The ARC size may be stale
 * or configured by hand, so a node's usage is never lowered below the total usage of its guests.
 */
export function withoutZfsCache(
  cluster: Cluster,
  { zfsCacheBytes: configuredBytes = 0 }: Pick<BalanceSettings, 'zfsCacheBytes'>,
): Cluster {
  const cacheOf = ({ stats }: OnlineNode) => stats.zfsCacheBytes ?? configuredBytes;
  if (!cluster.nodes.some((node) => node.availability === 'Online' && cacheOf(node) > 0)) return cluster;
  const byNode = Map.groupBy(cluster.guests, ({ node }) => node);
  const nodes = cluster.nodes.map((node) => {
    if (node.availability !== 'Online') return node;
    const { memoryTotalBytes, memoryFreeBytes } = node.stats;
    const guests = byNode.get(node.name) ?? [];
    const cacheBytes = Math.max(0, cacheOf(node) - MIN_ARC_FRACTION * memoryTotalBytes);
    const inUse = (load: Load, loadOf: (guest: Guest) => Load) => {
      const minUsedBytes = Math.min(load.memoryBytes, sumOfLoads(guests.map(loadOf)).memoryBytes);
      return Math.max(minUsedBytes, load.memoryBytes - cacheBytes);
    };
    const averageInUse = (load: Load) => ({ ...load, memoryBytes: inUse(load, comparedLoad) });
    const present = currentNodeLoad(node);
    const memoryUsedBytes = inUse(present, currentLoad);
    const freed = present.memoryBytes - memoryUsedBytes;
    return {
      ...node,
      stats: { ...node.stats, memoryUsedBytes, memoryFreeBytes: memoryFreeBytes + freed },
      ...(node.average && { average: averageInUse(node.average) }),
      ...(node.earlier && { earlier: averageInUse(node.earlier) }),
    };
  });
  return { ...cluster, nodes };
}
