import { isRecent } from '../../lib/clock.ts';
import { sumBy } from '../../lib/collections.ts';

/**
 * Tells a node's ZFS cache from the host's own memory
 * (docs/development/decisions/memory-account.md#a-growing-zfs-cache).
 */

/** The newest row of a node's history may show the node as it was this long ago. */
const ROW_AGE_SECONDS = 150;
/** A node without a pool reports a cache of a few kilobytes. */
export const MIN_POOL_CACHE_BYTES = 2 ** 20;

/** A node's use of memory at one moment. */
export interface MemoryUse {
  readonly usedBytes: number;
  readonly guestsBytes: number;
  /** The memory of the guests that may be migrating to the node. A target holds it before Proxmox lists them there. */
  readonly incomingBytes: number;
  /** Whether a guest is so new that the newest row of the node's history may lack it. */
  readonly hasNewGuest: boolean;
}

/** What is known about the memory that a host uses besides its guests and its ZFS cache. */
export interface HostUse {
  /** Absent until a reading has shown the cache's size. */
  readonly ownBytes?: number;
  /** The guests' memory during the time that the newest row may show, oldest first. The times are on the Proxmox clock. */
  readonly recent: readonly { readonly time: number; readonly guestsBytes: number }[];
}

/** What the readings so far say about a node's ZFS cache. */
export interface MeasuredCache {
  readonly zfsCacheBytes?: number | undefined;
  readonly host?: HostUse | undefined;
  /** Set if the last reading has failed, so that any size is from an earlier one. */
  readonly hasReadFailed?: boolean;
}

interface ListedGuest {
  readonly node: string;
  /** A list without stopped guests may omit the status. */
  readonly status?: string;
  readonly uptimeSeconds: number;
}

/** Returns a function that says how a node uses its memory, given the whole cluster's guests. */
export function measureMemoryUse<G extends ListedGuest>(guests: readonly G[], bytesOf: (guest: G) => number) {
  const byNode = Map.groupBy(guests, ({ node }) => node);
  return (node: string, usedBytes: number, incomingBytes: number): MemoryUse => {
    const residents = byNode.get(node) ?? [];
    return {
      usedBytes,
      guestsBytes: sumBy(residents, bytesOf),
      incomingBytes,
      hasNewGuest: residents.some(
        ({ status, uptimeSeconds }) => status !== 'stopped' && uptimeSeconds < ROW_AGE_SECONDS,
      ),
    };
  };
}

/**
 * Records the memory that a node's guests use now.
 *
 * @param now Proxmox time, in milliseconds since the epoch.
 */
export function withRecordedUse(host: HostUse | undefined, { guestsBytes }: MemoryUse, now: number): HostUse {
  // Each time is kept once, so that the list stays short even if the Proxmox clock stands still.
  const earlier = host?.recent.filter(({ time }) => time !== now) ?? [];
  const uses = [...earlier, { time: now, guestsBytes }];
  const lastOld = uses.findLastIndex(({ time }) => !isRecent(time, now, ROW_AGE_SECONDS * 1_000));
  return { ...host, recent: uses.slice(Math.max(0, lastOld)) };
}

/**
 * Corrects the host's own memory by the newest row of the node's history. That row may include other guests than the
 * present ones, so it changes the figure only as far as no recent guest explains it.
 */
export function withHostReading(
  host: HostUse,
  { memused, arcsize }: { readonly memused?: number; readonly arcsize?: number },
  use: MemoryUse,
): HostUse {
  if (memused === undefined || arcsize === undefined) return host;
  const lowerUsedBytes = Math.min(use.usedBytes, memused);
  const listedBytes = host.recent.map(({ guestsBytes }) => guestsBytes);
  if (host.ownBytes === undefined) {
    // The part of an arriving guest that has been copied so far would pass for the host's own memory.
    if (use.incomingBytes > 0) return host;
    const mayLackGuest = use.hasNewGuest || Math.min(...listedBytes) < use.guestsBytes;
    const usedBytes = mayLackGuest ? use.usedBytes : lowerUsedBytes;
    return { ...host, ownBytes: Math.max(0, usedBytes - arcsize - use.guestsBytes) };
  }
  const atLeastBytes = lowerUsedBytes - arcsize - Math.max(...listedBytes) - use.incomingBytes;
  // After a boot, the row may show any part of the guests that were starting.
  const atMostBytes = memused - arcsize - (use.hasNewGuest ? 0 : Math.min(...listedBytes));
  return { ...host, ownBytes: Math.max(0, atLeastBytes, Math.min(host.ownBytes, atMostBytes)) };
}

/**
 * Returns the present size of a node's ZFS cache, which is what the host and the guests leave of the used memory. The
 * measured size would not do, because a backup can fill the cache before the history has a row that shows it.
 */
export function presentCacheBytes(
  { zfsCacheBytes: measuredBytes, host, hasReadFailed }: MeasuredCache,
  { usedBytes, guestsBytes }: MemoryUse,
): number | undefined {
  if (measuredBytes === undefined || host?.ownBytes === undefined) return measuredBytes;
  const leftBytes = Math.max(0, usedBytes - guestsBytes - host.ownBytes);
  // After a failed reading, growth counts as load, or a host that truly grows would never be relieved.
  const mayGrow = measuredBytes >= MIN_POOL_CACHE_BYTES && !hasReadFailed;
  return mayGrow ? leftBytes : Math.min(measuredBytes, leftBytes);
}
