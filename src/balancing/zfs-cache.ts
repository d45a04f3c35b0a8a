import type { Cluster, Guest, Load, OnlineNode } from './cluster.ts';
import { comparedLoad, presentLoad, presentNodeLoad, sumOfLoads } from './load.ts';
import type { BalanceSettings } from './plan.ts';

/** The default minimum size of the ZFS ARC, as a fraction of the node's memory. */
const KEPT_SHARE = 1 / 32;

/**
 * Counts the ZFS ARC as free memory, because ZFS releases it when guests need it. The ARC size may be stale
 * or configured by hand, so a node's usage is never lowered below the total usage of its guests.
 */
export function withoutZfsCache(
  cluster: Cluster,
  { zfsCacheBytes: stated = 0 }: Pick<BalanceSettings, 'zfsCacheBytes'>,
): Cluster {
  const cacheOf = ({ figures }: OnlineNode) => figures.zfsCacheBytes ?? stated;
  if (!cluster.nodes.some((node) => node.availability === 'Online' && cacheOf(node) > 0)) return cluster;
  const byNode = Map.groupBy(cluster.guests, ({ node }) => node);
  const nodes = cluster.nodes.map((node) => {
    if (node.availability !== 'Online') return node;
    const { memoryTotalBytes, memoryFreeBytes } = node.figures;
    const guests = byNode.get(node.name) ?? [];
    const cacheBytes = Math.max(0, cacheOf(node) - KEPT_SHARE * memoryTotalBytes);
    const inUse = (load: Load, loadOf: (guest: Guest) => Load) => {
      const least = Math.min(load.memoryBytes, sumOfLoads(guests.map(loadOf)).memoryBytes);
      return Math.max(least, load.memoryBytes - cacheBytes);
    };
    const averageInUse = (load: Load) => ({ ...load, memoryBytes: inUse(load, comparedLoad) });
    const present = presentNodeLoad(node);
    const memoryUsedBytes = inUse(present, presentLoad);
    const freed = present.memoryBytes - memoryUsedBytes;
    return {
      ...node,
      figures: { ...node.figures, memoryUsedBytes, memoryFreeBytes: memoryFreeBytes + freed },
      ...(node.average && { average: averageInUse(node.average) }),
      ...(node.earlier && { earlier: averageInUse(node.earlier) }),
    };
  });
  return { ...cluster, nodes };
}
