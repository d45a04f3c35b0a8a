import { sum } from '../../lib/collections.ts';
import { migrationSpeed, rankOfUnknownCopy } from '../constraints/copy-time.ts';
import { hasUnknownCopy } from '../constraints/unknown-copies.ts';
import { copiedBytes } from '../constraints/volumes.ts';
import { decidesByUse, followsPveCslb } from '../load/minimum-gain.ts';
import type { Guest, OnlineNode } from '../model/cluster.ts';
import type { BalanceSettings } from '../model/plan.ts';
import type { ClusterIndex } from '../rules/cluster-index.ts';
import { isShortOf } from './real-use.ts';

/** Estimates how long each guest's disks take to copy (docs/development/decisions/cslb.md#disk-copies). */

/** A copy of this length halves what a move is worth. One more round would take as long, at the default interval. */
const HALVING_COPY_SECONDS = 300;
/**
 * The same for a move off a node that is short of CPU or memory. A window or a timer may allow only one round,
 * so such a node gives up little gain for a shorter copy.
 */
const URGENT_HALVING_COPY_SECONDS = 3_600;
/**
 * How many guests with disks to copy must be known before the copies of the other guests are estimated. Until then, a
 * guest whose configuration was not read is assumed to copy nothing. The planner therefore prefers it, and reads it.
 */
const MIN_KNOWN_COPIES = 6;

/** Returns the seconds that a migration of the guest spends on its disks, or Infinity if there is no estimate. */
export type CopySeconds = (guest: Guest, target: OnlineNode) => number;

/** Whether the sizes of local disks count against a move of Cslb. */
export function weighsCopies(settings: BalanceSettings): boolean {
  return decidesByUse(settings) && settings.localDisks;
}

export function estimateCopies(index: ClusterIndex): CopySeconds {
  // pve-cslb's order ignores even a copy of unknown length.
  if (followsPveCslb(index.settings)) return () => 0;
  const secondsOf = estimateBySize(index);
  return (guest, { name }) =>
    hasUnknownCopy(guest, name, index) ? rankOfUnknownCopy(guest, name, index) : secondsOf(guest);
}

/**
 * Estimates the seconds from the disks' sizes. Once enough copies are known, an unread guest counts with the median size of
 * their further disks, and with its boot disk unless it is replicated. It is read only if it is the best choice even so.
 */
function estimateBySize(index: ClusterIndex): (guest: Guest) => number {
  if (!weighsCopies(index.settings)) return () => 0;
  const bytesPerSecond = migrationSpeed(index);
  const copyTimes = new Map<number, number>();
  const furtherBytes: number[] = [];
  for (const guest of index.cluster.guests) {
    const bytes = sum(copiedBytes([guest], index).values());
    if (bytes === 0) continue;
    copyTimes.set(guest.vmid, Math.ceil(bytes / bytesPerSecond));
    furtherBytes.push(Math.max(0, bytes - (guest.bootDiskBytes ?? 0)));
  }
  const medianBytes = furtherBytes.sort((left, right) => left - right)[Math.floor(copyTimes.size / 2)] ?? 0;
  return ({ vmid, examination, replicationTargets, bootDiskBytes = 0 }) => {
    if (examination !== undefined || copyTimes.size < MIN_KNOWN_COPIES) return copyTimes.get(vmid) ?? 0;
    const bytes = (replicationTargets ? 0 : bootDiskBytes) + medianBytes;
    return Math.ceil(bytes / bytesPerSecond);
  };
}

/** Returns the factor by which a copy divides a move's gain. */
export function copyPenalty(copySeconds: number, source: OnlineNode): number {
  const isUrgent = isShortOf('cpu', source) || isShortOf('memory', source);
  return 1 + copySeconds / (isUrgent ? URGENT_HALVING_COPY_SECONDS : HALVING_COPY_SECONDS);
}
