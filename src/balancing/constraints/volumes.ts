import { addTo } from '../../lib/collections.ts';
import type { Guest } from '../model/cluster.ts';
import type { ExaminedGuest, GuestVolume } from '../model/guest-examination.ts';
import type { ClusterIndex } from '../rules/cluster-index.ts';

type StorageIndex = Pick<ClusterIndex, 'storage'>;

/** Whether only one node has the volume. Moving the guest then means copying it. */
export function isLocal(volume: GuestVolume, index: StorageIndex): boolean {
  if (volume.local || volume.storage === undefined) return true;
  return index.storage(volume.storage)?.shared === false;
}

/** Returns the disks that a migration of the guest would have to copy. */
export function localDisks({ volumes }: ExaminedGuest, index: StorageIndex): readonly GuestVolume[] {
  return volumes.filter((volume) => volume.kind === 'Disk' && isLocal(volume, index));
}

/** Whether the volume is attached to the guest, as opposed to unused or referenced only by a snapshot. */
export function isInUse({ key, volume }: GuestVolume): boolean {
  return key !== volume && !key.startsWith('unused');
}

/**
 * The fraction of a storage that must stay free after disks are copied. A full thin pool breaks all its
 * guests.
 */
const MIN_FREE_FRACTION = 0.1;

/**
 * Returns the disk bytes that migrating the guests would copy, by storage. Replicated disks do not count,
 * because a replicated guest only moves to its replication targets.
 */
export function copiedBytes(guests: readonly Guest[], index: StorageIndex): ReadonlyMap<string, number> {
  const copied = new Map<string, number>();
  for (const { examination, replicationTargets } of guests) {
    if (examination?.kind !== 'Examined') continue;
    for (const { storage, bytes, replicated } of localDisks(examination, index)) {
      if (storage === undefined || (replicated && replicationTargets !== undefined)) continue;
      addTo(copied, storage, bytes);
    }
  }
  return copied;
}

/**
 * Returns how many bytes may be copied to a node's storage, or Infinity if Proxmox does not report its usage.
 */
export function availableDiskBytes(storage: string, node: string, index: StorageIndex): number {
  const fill = index.storage(storage)?.fills?.find((each) => each.node === node);
  if (fill === undefined) return Number.POSITIVE_INFINITY;
  return fill.totalBytes * (1 - MIN_FREE_FRACTION) - fill.usedBytes;
}

/** Returns the node's first storage that lacks space for the guests' disks, or undefined if all disks fit. */
export function fullStorage(guests: readonly Guest[], node: string, index: StorageIndex): string | undefined {
  const copied = [...copiedBytes(guests, index)];
  return copied.find(([storage, bytes]) => bytes > availableDiskBytes(storage, node, index))?.[0];
}
