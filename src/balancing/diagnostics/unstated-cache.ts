import { GIB } from '../../lib/bytes.ts';
import { abbreviateList, present } from '../../lib/text/listing.ts';
import { remainingMemoryShare } from '../constraints/headroom.ts';
import { accountMemory, hidesCache, nonGuestBytes } from '../load/memory-account.ts';
import { type Cluster, type OnlineNode, onlineNodes } from '../model/cluster.ts';
import { isExcludedNode } from '../model/exclusions.ts';
import { byName } from '../model/order.ts';
import type { BalanceSettings } from '../model/plan.ts';
import { termsOf } from '../model/setting-terms.ts';
import { indexCluster } from '../rules/cluster-index.ts';

const USUAL_HOST_BYTES = 2 * GIB;
/** A cache below this fraction of a node's memory releases next to nothing. */
const SLIGHT_CACHE_FRACTION = 0.04;

/** Says that nodes before Proxmox VE 9 may count a ZFS cache as load, because those releases do not report it. */
export interface CacheDoubt {
  /** The most that a cache could hold. It is for trials only: as advice, it could hide Ceph's memory. */
  readonly mostCacheBytes: number;
  /** The sentence that explains the doubt, and for a command without a policy, how to name one. */
  readonly advice: readonly string[];
}

/** Returns the doubt if a node uses clearly more than its guests and a usual host. A stated size is believed. */
export function doubtZfsCache(cluster: Cluster, settings: BalanceSettings): CacheDoubt | undefined {
  if (settings.zfsCacheBytes !== undefined) return undefined;
  const receiving = new Set(cluster.incoming.map(({ node }) => node));
  const doubted = onlineNodes(cluster)
    .filter(
      (node) =>
        hidesCache(node) && !receiving.has(node.name) && !isExcludedNode(node.name, settings.exclusions),
    )
    .map((node) => ({ ...node, surplusBytes: surplusBytesOf(node, cluster) }))
    .filter(({ surplusBytes, stats }) => surplusBytes > SLIGHT_CACHE_FRACTION * stats.memoryTotalBytes)
    .sort(byName);
  if (doubted.length === 0) return undefined;
  const names = doubted.map(({ name }) => name);
  const sentence = `Proxmox VE 8 counts a ZFS cache as used memory, so ${abbreviateList(names, 3)} may look too full; set load.zfsCache in a policy to the largest \`c_max\` in /proc/spl/kstat/zfs/arcstats (with Ceph, the smallest \`size\`), in Gi or Mi, or to 1Mi without ZFS.`;
  return {
    mostCacheBytes: GIB * Math.max(1, ...doubted.map(({ surplusBytes }) => Math.round(surplusBytes / GIB))),
    advice: present([sentence, termsOf(settings).addPolicy]),
  };
}

/** Returns what a node uses beside its guests and a usual host, whether or not a likely cache is already accounted for. */
function surplusBytesOf(node: OnlineNode, cluster: Cluster): number {
  return (nonGuestBytes(node, cluster) ?? 0) + (node.stats.memoryDoubtfulBytes ?? 0) - USUAL_HOST_BYTES;
}

/** Returns the fraction of its memory that each online node uses even if it has the suspected cache, by name. */
export function certainMemoryShares(
  cluster: Cluster,
  settings: BalanceSettings,
): ReadonlyMap<string, number> {
  const doubt = doubtZfsCache(cluster, settings);
  const assumed = doubt ? { ...settings, zfsCacheBytes: doubt.mostCacheBytes } : settings;
  // Swap is added once, by `remainingMemoryShare`.
  const accounted = accountMemory(cluster, assumed, { countsSwap: false });
  const index = indexCluster(accounted, settings);
  return new Map(onlineNodes(accounted).map((node) => [node.name, remainingMemoryShare(node, index)]));
}
