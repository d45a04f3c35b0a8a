import type { NodeStats } from '../../balancing/model/cluster.ts';
import { isRecent } from '../../lib/clock.ts';
import { sumBy } from '../../lib/collections.ts';

/**
 * Tells a node's ZFS cache from the host's own memory between two readings of the cache's size
 * (docs/development/decisions/memory-account.md#a-growing-zfs-cache).
 */

/** A node without a pool reports a cache of a few kilobytes. */
const MIN_POOL_CACHE_BYTES = 2 ** 20;
/** The newest row of a node's history may show the node as it was this long ago. */
const ROW_AGE_SECONDS = 150;

/** A node's use of memory at one moment. */
export interface MemoryUse {
  readonly usedBytes: number;
  readonly guestsBytes: number;
  /** The memory of other nodes' migrating guests. A target holds that memory before Proxmox lists the guest there. */
  readonly migratingBytes: number;
  /** Whether a guest is so new that the newest row of the node's history may lack it. */
  readonly hasNewGuest: boolean;
}

/** What is known about the memory that a host uses besides its guests and its ZFS cache. */
export interface HostUse {
  readonly ownBytes: number;
  /** The node's uses during the time that the newest row may show, oldest first. The times are on the Proxmox clock. */
  readonly recent: readonly (MemoryUse & { readonly time: number })[];
}

interface ListedGuest {
  readonly node: string;
  /** A list without stopped guests may omit the status. */
  readonly status?: string;
  readonly uptimeSeconds: number;
  readonly lock?: string | undefined;
}

/** Returns a function that says how a node uses its memory, given the whole cluster's guests. */
export function measureMemoryUse<G extends ListedGuest>(guests: readonly G[], bytesOf: (guest: G) => number) {
  const bytesIfMigrating = (guest: G) => (guest.lock === 'migrate' ? bytesOf(guest) : 0);
  const allMigratingBytes = sumBy(guests, bytesIfMigrating);
  const byNode = Map.groupBy(guests, ({ node }) => node);
  return (node: string, usedBytes: number): MemoryUse => {
    const residents = byNode.get(node) ?? [];
    return {
      usedBytes,
      guestsBytes: sumBy(residents, bytesOf),
      migratingBytes: allMigratingBytes - sumBy(residents, bytesIfMigrating),
      hasNewGuest: residents.some(
        ({ status, uptimeSeconds }) => status !== 'stopped' && uptimeSeconds < ROW_AGE_SECONDS,
      ),
    };
  };
}

/**
 * Records a node's present use. If its history has just been read, the newest row corrects the host's own memory. That
 * row may include other guests than the present ones, so it changes the figure only as far as no recent guest explains it.
 *
 * @param now Proxmox time, in milliseconds since the epoch.
 */
export function withHostReading(
  before: HostUse | undefined,
  { memused, arcsize }: { readonly memused?: number; readonly arcsize?: number } = {},
  use: MemoryUse,
  now: number,
): HostUse | undefined {
  const uses = [...(before?.recent ?? []), { ...use, time: now }];
  const lastOld = uses.findLastIndex(({ time }) => !isRecent(time, now, ROW_AGE_SECONDS * 1_000));
  const recent = uses.slice(Math.max(0, lastOld));
  if (memused === undefined || arcsize === undefined) return before && { ...before, recent };
  const lowerUsedBytes = Math.min(use.usedBytes, memused);
  if (!before) {
    const usedBytes = use.hasNewGuest ? use.usedBytes : lowerUsedBytes;
    return { ownBytes: Math.max(0, usedBytes - arcsize - use.guestsBytes), recent };
  }
  const mostGuestsBytes = Math.max(...recent.map((each) => each.guestsBytes + each.migratingBytes));
  const leastGuestsBytes = Math.min(...recent.map((each) => each.guestsBytes));
  const atLeastBytes = lowerUsedBytes - arcsize - mostGuestsBytes;
  const atMostBytes = memused - arcsize - leastGuestsBytes;
  return { ownBytes: Math.max(0, atLeastBytes, Math.min(before.ownBytes, atMostBytes)), recent };
}

/**
 * Returns the present size of a ZFS cache that was measured minutes ago. It is what the host and the guests leave of
 * the used memory.
 */
export function presentCache(
  {
    zfsCacheBytes: measuredBytes,
    host,
  }: { readonly zfsCacheBytes?: number; readonly host?: HostUse | undefined },
  { usedBytes, guestsBytes }: MemoryUse,
): Pick<NodeStats, 'zfsCacheBytes' | 'zfsCacheGrowthBytes'> {
  if (measuredBytes === undefined) return {};
  if (host === undefined) return { zfsCacheBytes: measuredBytes };
  const leftBytes = Math.max(0, usedBytes - guestsBytes - host.ownBytes);
  if (leftBytes > measuredBytes && measuredBytes >= MIN_POOL_CACHE_BYTES)
    return { zfsCacheBytes: leftBytes, zfsCacheGrowthBytes: leftBytes - measuredBytes };
  return { zfsCacheBytes: Math.min(measuredBytes, leftBytes) };
}
