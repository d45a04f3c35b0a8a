import { sumBy } from '../../src/lib/collections.ts';
import type { Cluster } from './cluster.ts';
import type { Guest } from './guest.ts';
import { nodeLoad } from './load.ts';
import type { Node } from './node.ts';

const MIB = 2 ** 20;
/** What a node's boot leaves in the cache. */
const BOOT_CACHE_BYTES = 256 * MIB;
/** What a backup or the copy of a local disk adds to the cache, in bytes per second. */
const BULK_RATE = 70 * MIB;
/** What the ordinary work of a running guest adds to the cache, in bytes per second. */
const GUEST_RATE = MIB;

export function emptyZfsCache(node: Node): void {
  node.zfsUnfilledBytes = Math.max(0, node.zfsCacheBytes - BOOT_CACHE_BYTES);
}

/**
 * Lets a node's ZFS cache grow by what its disks have served. Memory that the cache has given to guests comes back
 * only in that way. The cache never outgrows `zfsCache`.
 */
export function fillZfsCache(cluster: Cluster, node: Node, seconds: number): void {
  if (node.zfsCacheBytes === 0) return;
  const guestsRate = sumBy([...cluster.guestsOn(node.name)], readRateOf);
  const rate = guestsRate + BULK_RATE * countDiskCopies(cluster, node);
  const presentBytes = nodeLoad(cluster, node).zfsCacheBytes;
  node.zfsUnfilledBytes = Math.max(0, node.zfsCacheBytes - presentBytes - rate * seconds);
}

function readRateOf({ lock, status }: Guest): number {
  if (lock === 'backup') return BULK_RATE;
  return status === 'running' ? GUEST_RATE : 0;
}

/** Counts the running migrations from or to the node whose guest has a disk on ZFS. */
function countDiskCopies(cluster: Cluster, { name }: Node): number {
  const pools = cluster.storagesOn(name).filter(({ type }) => type === 'zfspool');
  return cluster.tasks.all().filter(({ migration, endedAt }) => {
    if (!migration || endedAt !== undefined || ![migration.source, migration.target].includes(name))
      return false;
    const disks = cluster.guests.get(migration.vmid)?.disks ?? [];
    return disks.some(({ storage }) => pools.some((pool) => pool.name === storage));
  }).length;
}
