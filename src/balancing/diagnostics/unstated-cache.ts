import { formatBytes } from '../../lib/bytes.ts';
import { sumBy } from '../../lib/collections.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import { remainingMemoryShare } from '../constraints/headroom.ts';
import { freedMemoryBytes, memoryDemandBytes } from '../load/load.ts';
import { accountMemory, hidesCache } from '../load/memory-account.ts';
import { type Cluster, type Guest, type OnlineNode, onlineNodes } from '../model/cluster.ts';
import { isExcludedNode } from '../model/exclusions.ts';
import type { Impasse } from '../model/impasse.ts';
import { byName } from '../model/order.ts';
import type { BalanceSettings, PlacementProblem } from '../model/plan.ts';
import { indexCluster } from '../rules/cluster-index.ts';

/** A node uses far more than its guests if the difference exceeds these bytes plus this fraction of its memory. */
const USUAL_HOST_BYTES = 2 * 2 ** 30;
const USUAL_HOST_FRACTION = 0.1;
/** A cache below this fraction of a node's memory releases next to nothing. */
const SLIGHT_CACHE_FRACTION = 0.04;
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
  const surpluses = findSurpluses(cluster, exclusions)
    .filter(
      ({ likelyBytes, totalBytes }) => likelyBytes > USUAL_HOST_BYTES + USUAL_HOST_FRACTION * totalBytes,
    )
    .map(({ name, likelyBytes }) => `${name} (${formatBytes(likelyBytes)})`);
  if (surpluses.length === 0) return [];
  const state = zfsCacheBytes === undefined ? 'is not set' : 'may be too small';
  const reason = `${state}, and memory that no guest uses counts as load on ${abbreviateList(surpluses, 3)}; if that is the ZFS cache, set load.zfsCache to zfs_arc_max, in Gi or Mi`;
  return [{ subject: 'zfsCache', kind: 'UnstatedCache', reason }];
}

/** Returns the size of a ZFS cache that would explain the nodes' memory, with the advice to state it. A stated size is believed. */
export function suspectCache(
  cluster: Cluster,
  { zfsCacheBytes, exclusions }: Pick<BalanceSettings, 'zfsCacheBytes' | 'exclusions'>,
): { readonly zfsCacheBytes: number; readonly impasse: Impasse } | undefined {
  const surpluses = findSurpluses(cluster, exclusions).filter(
    ({ mostBytes, totalBytes }) => mostBytes > USUAL_HOST_BYTES + SLIGHT_CACHE_FRACTION * totalBytes,
  );
  if (zfsCacheBytes !== undefined || surpluses.length === 0) return undefined;
  const gib = Math.max(
    1,
    ...surpluses.map(({ mostBytes }) => Math.round((mostBytes - USUAL_HOST_BYTES) / 2 ** 30)),
  );
  const impasse = {
    cause:
      'The nodes may look fuller than they are, because Proxmox VE 8 reports a ZFS cache as used memory.',
    remedy: `If the nodes have a ZFS cache, set load.zfsCache to its size, such as ${gib}Gi, and otherwise to 1Mi.`,
  };
  return { zfsCacheBytes: gib * 2 ** 30, impasse };
}

/** Returns the nodes that may hide a cache, with what they use beyond their guests. */
function findSurpluses(cluster: Cluster, exclusions: BalanceSettings['exclusions']) {
  const unaccounted = new Set([...cluster.unreadable, ...cluster.incoming].map(({ node }) => node));
  const byNode = Map.groupBy(cluster.guests, ({ node }) => node);
  return onlineNodes(cluster)
    .filter(
      (node) => hidesCache(node) && !unaccounted.has(node.name) && !isExcludedNode(node.name, exclusions),
    )
    .sort(byName)
    .map((node) => surplusOf(node, byNode.get(node.name) ?? []));
}

/** Returns what the node uses beyond its guests. They likely hold halfway between their least and their most. */
function surplusOf({ name, stats }: OnlineNode, guests: readonly Guest[]) {
  const leastHeldBytes = sumBy(guests, freedMemoryBytes);
  const mostHeldBytes = Math.max(leastHeldBytes, sumBy(guests, memoryDemandBytes) - stats.ksmSharedBytes);
  return {
    name,
    totalBytes: stats.memoryTotalBytes,
    likelyBytes: stats.memoryUsedBytes - (leastHeldBytes + mostHeldBytes) / 2,
    mostBytes: stats.memoryUsedBytes - leastHeldBytes,
  };
}

/** Returns the fraction of its memory that each online node uses even if it has the suspected cache, by name. */
export function certainMemoryShares(
  cluster: Cluster,
  settings: BalanceSettings,
): ReadonlyMap<string, number> {
  // Swap is added once, by `remainingMemoryShare`.
  const accounted = accountMemory(
    cluster,
    { ...settings, ...suspectCache(cluster, settings) },
    { countsSwap: false },
  );
  const index = indexCluster(accounted, settings);
  return new Map(onlineNodes(accounted).map((node) => [node.name, remainingMemoryShare(node, index)]));
}
