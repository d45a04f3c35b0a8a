import { isPoolCache } from '../../balancing/load/memory-account.ts';
import type { NodeStats } from '../../balancing/model/cluster.ts';
import { isRecent } from '../../lib/clock.ts';
import { sumBy } from '../../lib/collections.ts';

/**
 * Tells a node's ZFS cache from the host's own memory between two readings of the cache's size
 * (docs/development/decisions/memory-account.md#a-growing-zfs-cache).
 */

/** The newest row of a node's history may show the node as it was this long ago. */
const ROW_AGE_SECONDS = 150;

/** A node's use of memory at one moment. */
export interface MemoryUse {
  readonly usedBytes: number;
  readonly guestsBytes: number;
  /** The memory of other nodes' migrating guests. A target holds that memory before Proxmox lists the guest there. */
  readonly migratingBytes: number;
  /** The guests of all nodes that have a migration lock. */
  readonly migratingVmids: ReadonlySet<number>;
  /** Whether a guest is so new that the newest row of the node's history may lack it. */
  readonly hasNewGuest: boolean;
}

/** The least that a host used at a reading, unless one of these guests was migrating to it. */
interface SuspectedUse {
  readonly bytes: number;
  readonly migratingVmids: ReadonlySet<number>;
}

/** What is known about the memory that a host uses besides its guests and its ZFS cache. */
export interface HostUse {
  readonly ownBytes: number;
  readonly suspected?: SuspectedUse;
  /** The node's uses during the time that the newest row may show, oldest first. The times are on the Proxmox clock. */
  readonly recent: readonly (Pick<MemoryUse, 'guestsBytes' | 'migratingBytes'> & { readonly time: number })[];
}

/** What the readings so far say about a node's ZFS cache. */
export interface MeasuredCache extends Pick<NodeStats, 'zfsCacheBytes'> {
  readonly host?: HostUse | undefined;
  /** Set if the last reading has failed, so that the size is from an earlier one. */
  readonly hasReadFailed?: boolean;
}

interface ListedGuest {
  readonly vmid: number;
  readonly node: string;
  /** A list without stopped guests may omit the status. */
  readonly status?: string;
  readonly uptimeSeconds: number;
  readonly lock?: string | undefined;
}

/** Returns a function that says how a node uses its memory, given the whole cluster's guests. */
export function measureMemoryUse<G extends ListedGuest>(guests: readonly G[], bytesOf: (guest: G) => number) {
  const migratingVmids = new Set(guests.filter(({ lock }) => lock === 'migrate').map(({ vmid }) => vmid));
  const bytesIfMigrating = (guest: G) => (migratingVmids.has(guest.vmid) ? bytesOf(guest) : 0);
  const allMigratingBytes = sumBy(guests, bytesIfMigrating);
  const byNode = Map.groupBy(guests, ({ node }) => node);
  return (node: string, usedBytes: number): MemoryUse => {
    const residents = byNode.get(node) ?? [];
    return {
      usedBytes,
      guestsBytes: sumBy(residents, bytesOf),
      migratingBytes: allMigratingBytes - sumBy(residents, bytesIfMigrating),
      migratingVmids,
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
  // Each time is kept once, so that the list stays short even if the Proxmox clock stands still.
  const earlier = before?.recent.filter(({ time }) => time !== now) ?? [];
  const uses = [...earlier, { time: now, guestsBytes: use.guestsBytes, migratingBytes: use.migratingBytes }];
  const lastOld = uses.findLastIndex(({ time }) => !isRecent(time, now, ROW_AGE_SECONDS * 1_000));
  const recent = uses.slice(Math.max(0, lastOld));
  if (memused === undefined || arcsize === undefined) return before && { ...before, recent };
  const lowerUsedBytes = Math.min(use.usedBytes, memused);
  if (!before) {
    const usedBytes = use.hasNewGuest ? use.usedBytes : lowerUsedBytes;
    return { ownBytes: Math.max(0, usedBytes - arcsize - use.guestsBytes), recent };
  }
  const { migratingVmids, hasNewGuest } = use;
  const listedBytes = recent.map(({ guestsBytes }) => guestsBytes);
  const possibleBytes = recent.map(({ guestsBytes, migratingBytes }) => guestsBytes + migratingBytes);
  const suspected = { bytes: lowerUsedBytes - arcsize - Math.max(...listedBytes), migratingVmids };
  const provenBytes = lowerUsedBytes - arcsize - Math.max(...possibleBytes);
  const atLeastBytes = Math.max(0, provenBytes, confirmedBytes(before.suspected, suspected));
  // After a boot, the row may show any part of the guests that were starting.
  const atMostBytes = memused - arcsize - (hasNewGuest ? 0 : Math.min(...listedBytes));
  return { ownBytes: Math.max(atLeastBytes, Math.min(before.ownBytes, atMostBytes)), suspected, recent };
}

/**
 * Returns what two readings in a row have suspected during one guest's migration lock. Otherwise a stale lock or a long
 * disk copy would hide the growth of every other host for as long as it lasts.
 */
function confirmedBytes(earlier: SuspectedUse | undefined, later: SuspectedUse): number {
  if (!earlier) return 0;
  const hasLastingLock = [...later.migratingVmids].some((vmid) => earlier.migratingVmids.has(vmid));
  return hasLastingLock ? Math.min(earlier.bytes, later.bytes) : 0;
}

/**
 * Returns the present size of a ZFS cache that was measured minutes ago. It is what the host and the guests leave of
 * the used memory.
 */
export function presentCache(
  { zfsCacheBytes: measuredBytes, host, hasReadFailed }: MeasuredCache,
  { usedBytes, guestsBytes }: MemoryUse,
): Pick<NodeStats, 'zfsCacheBytes' | 'zfsCacheGrowthBytes'> {
  if (measuredBytes === undefined) return {};
  if (host === undefined) return { zfsCacheBytes: measuredBytes };
  const leftBytes = Math.max(0, usedBytes - guestsBytes - host.ownBytes);
  // After a failed reading, growth counts as load, or a host that truly grows would never be relieved.
  const mayGrow = isPoolCache(measuredBytes) && !hasReadFailed;
  if (mayGrow && leftBytes > measuredBytes)
    return { zfsCacheBytes: leftBytes, zfsCacheGrowthBytes: leftBytes - measuredBytes };
  return { zfsCacheBytes: Math.min(measuredBytes, leftBytes) };
}
