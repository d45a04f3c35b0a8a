import { formatBytes } from '../../lib/bytes.ts';
import { sumBy } from '../../lib/collections.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import { freedMemoryBytes, memoryDemandBytes } from '../load/load.ts';
import { type Cluster, type Guest, type OnlineNode, onlineNodes } from '../model/cluster.ts';
import { isExcludedNode } from '../model/exclusions.ts';
import { byName } from '../model/order.ts';
import type { BalanceSettings, PlacementProblem } from '../model/plan.ts';

/** A node uses far more than its guests if the difference exceeds these bytes plus this fraction of its memory. */
const USUAL_HOST_BYTES = 2 * 2 ** 30;
const USUAL_HOST_FRACTION = 0.1;
/** ZFS accepts no smaller `zfs_arc_max`. A smaller `load.zfsCache` says that the nodes have no cache. */
const SMALLEST_CACHE_BYTES = 64 * 2 ** 20;

/**
 * Reports the nodes before Proxmox VE 9 that use far more memory than their guests. The likely cause is a ZFS
 * cache, which those releases do not report, so that it counts as load.
 *
 * @param cluster The cluster as `accountMemory` returns it.
 */
export function findUnstatedCache(
  cluster: Cluster,
  { zfsCacheBytes, exclusions }: Pick<BalanceSettings, 'zfsCacheBytes' | 'exclusions'>,
): readonly PlacementProblem[] {
  if (zfsCacheBytes !== undefined && zfsCacheBytes < SMALLEST_CACHE_BYTES) return [];
  const unaccounted = new Set([...cluster.unreadable, ...cluster.incoming].map(({ node }) => node));
  const byNode = Map.groupBy(cluster.guests, ({ node }) => node);
  const surpluses = onlineNodes(cluster)
    .filter(
      (node) => hidesCache(node) && !unaccounted.has(node.name) && !isExcludedNode(node.name, exclusions),
    )
    .sort(byName)
    .flatMap((node) => {
      const bytes = surplusBytes(node, byNode.get(node.name) ?? []);
      const isLarge = bytes > USUAL_HOST_BYTES + USUAL_HOST_FRACTION * node.stats.memoryTotalBytes;
      return isLarge ? [`${node.name} (${formatBytes(bytes)})`] : [];
    });
  if (surpluses.length === 0) return [];
  const state = zfsCacheBytes === undefined ? 'is not set' : 'may be too small';
  const reason = `${state}, and memory that no guest uses counts as load on ${abbreviateList(surpluses, 3)}; if that is the ZFS cache, set load.zfsCache to zfs_arc_max`;
  return [{ subject: 'zfsCache', kind: 'UnstatedCache', reason }];
}

/** Whether the node may have a ZFS cache of unknown size. A node that swaps has none left. */
function hidesCache({ stats: { pveVersion, zfsCacheBytes, swappedBytes } }: OnlineNode): boolean {
  return Number.parseInt(pveVersion, 10) < 9 && zfsCacheBytes === undefined && swappedBytes === undefined;
}

/** Returns what the node uses beyond its guests, which count halfway between the least and the most they hold. */
function surplusBytes({ stats }: OnlineNode, guests: readonly Guest[]): number {
  const leastBytes = sumBy(guests, freedMemoryBytes);
  const mostBytes = Math.max(leastBytes, sumBy(guests, memoryDemandBytes) - stats.ksmSharedBytes);
  return stats.memoryUsedBytes - (leastBytes + mostBytes) / 2;
}
