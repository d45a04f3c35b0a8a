import type { NodeStats } from '../../balancing/model/cluster.ts';

/**
 * Tells a node's ZFS cache from the host's own memory between two readings of the cache's size
 * (docs/development/decisions/memory-account.md#a-growing-zfs-cache).
 */

/** A node without a pool reports a cache of a few kilobytes. */
const MIN_POOL_CACHE_BYTES = 2 ** 20;
/** The newest row of a node's history may lack a guest that has run there for less than this. */
export const ROW_AGE_SECONDS = 150;

/** A node's present use of memory. */
export interface MemoryUse {
  readonly usedBytes: number;
  readonly guestsBytes: number;
}

/** What is known about the memory that a host uses besides its guests and its ZFS cache. */
export interface HostUse {
  /** The last three readings, oldest first. One is off by a guest's size if that guest has just migrated. */
  readonly readings: readonly number[];
  /** What the host and its guests used at the last reading. */
  readonly uncachedBytes: number;
  /** The most that the guests have held since the last reading. */
  readonly guestsPeakBytes: number;
  /** The most that the guests held between the last two readings. */
  readonly earlierPeakBytes: number;
}

/** Records a node's present use. If its history has just been read, the newest row adds a reading. */
export function withHostReading(
  before: HostUse | undefined,
  { memused, arcsize }: { readonly memused?: number; readonly arcsize?: number } = {},
  { usedBytes, guestsBytes, hasNewGuest }: MemoryUse & { readonly hasNewGuest: boolean },
): HostUse | undefined {
  const kept = before && { ...before, guestsPeakBytes: Math.max(before.guestsPeakBytes, guestsBytes) };
  if (memused === undefined || arcsize === undefined) return kept;
  // No other reading outvotes the first, so a row that may lack a guest must not supply it.
  const uncachedBytes = (hasNewGuest && !before ? usedBytes : Math.min(usedBytes, memused)) - arcsize;
  // A row that has no room for the guests is from before a boot, or from before a guest's arrival.
  if (kept && uncachedBytes < guestsBytes) return kept;
  const readings = [...(before?.readings ?? []).slice(-2), Math.max(0, uncachedBytes - guestsBytes)];
  return {
    readings,
    uncachedBytes,
    guestsPeakBytes: guestsBytes,
    earlierPeakBytes: before?.guestsPeakBytes ?? 0,
  };
}

/**
 * Returns the present size of a ZFS cache that was measured minutes ago. It is what the host and the guests leave of
 * the used memory. The host counts with the median of its readings, or with more if the last reading proves that.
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
  const { readings, uncachedBytes, guestsPeakBytes, earlierPeakBytes } = host;
  const [usualBytes = 0] = readings.length < 3 ? readings : readings.toSorted((a, b) => a - b).slice(1);
  const provenBytes = uncachedBytes - Math.max(guestsPeakBytes, earlierPeakBytes);
  const growthBytes = usedBytes - guestsBytes - Math.max(usualBytes, provenBytes) - measuredBytes;
  if (growthBytes > 0 && measuredBytes >= MIN_POOL_CACHE_BYTES)
    return { zfsCacheBytes: measuredBytes + growthBytes, zfsCacheGrowthBytes: growthBytes };
  return { zfsCacheBytes: Math.max(0, Math.min(measuredBytes, usedBytes - guestsBytes - usualBytes)) };
}
