import { addTo, sumBy } from '../../lib/collections.ts';
import { examined, type Guest } from '../model/cluster.ts';
import type { ExaminedGuest, GuestVolume } from '../model/guest-examination.ts';
import type { ClusterIndex } from '../rules/cluster-index.ts';

type StorageIndex = Pick<ClusterIndex, 'storage'>;
type PlanningIndex = Pick<ClusterIndex, 'storage' | 'settings'>;

/** Whether only one node has the volume. Moving the guest then means copying it. */
export function isLocal(volume: GuestVolume, index: StorageIndex): boolean {
  if (volume.kind === 'SharedMount') return false;
  if (volume.local || volume.storage === undefined) return true;
  return index.storage(volume.storage)?.shared === false;
}

/** Returns the disks that a migration of the guest would have to copy. */
export function localDisks({ volumes }: ExaminedGuest, index: StorageIndex): readonly GuestVolume[] {
  return volumes.filter((volume) => volume.kind === 'Disk' && isLocal(volume, index));
}

/** Whether the volume is attached to the guest, as opposed to unused or referenced only by a snapshot. */
export function isVolumeUsed({ key, volume }: GuestVolume): boolean {
  return key !== volume && !key.startsWith('unused');
}

/** The fraction of a storage that must stay free after disks are copied. A full thin pool breaks all its guests. */
const MIN_FREE_FRACTION = 0.1;

/**
 * Returns the disks that a migration copies in full. Replicated disks do not count, because a replicated guest only
 * moves to its replication targets.
 */
export function copiedDisks(guest: Guest, index: StorageIndex): readonly GuestVolume[] {
  const examination = examined(guest);
  const disks = examination ? localDisks(examination, index) : [];
  return disks.filter(({ replicated }) => !replicated || guest.replicationTargets === undefined);
}

/** Returns a lower bound for the volume's configured size. */
export function knownBytes({ bytes }: Pick<GuestVolume, 'bytes'>): number {
  return bytes === 'Unknown' ? 0 : bytes;
}

/**
 * Returns the guess for a disk of unknown size: the size of the guest's largest disk, on any storage. An unused disk is
 * often the original of a disk that was moved. Returns undefined if no disk has a size.
 */
export function guessedDiskBytes(guest: Guest): number | undefined {
  const sizes = (examined(guest)?.volumes ?? []).flatMap(({ kind, bytes }) =>
    kind === 'Disk' && bytes !== 'Unknown' ? [bytes] : [],
  );
  return sizes.length > 0 ? Math.max(...sizes) : undefined;
}

/** Whether the guest's disks of unknown size count. They do not on its way back to a home, which has held them. */
function countsUnsizedDisks({ vmid }: Guest, { settings }: PlanningIndex): boolean {
  const isReturning = settings.placement.rules.some(
    (rule) => rule.isReturn && rule.guests.vmids.includes(vmid),
  );
  return settings.unknownCopies !== 'Ignore' && !isReturning;
}

/**
 * Returns the disk bytes that migrating the guests would copy, by storage, for a comparison of costs. A disk of unknown
 * size counts with its guess (docs/development/decisions/cslb.md#unknown-copies).
 */
export function copiedBytes(guests: readonly Guest[], index: PlanningIndex): ReadonlyMap<string, number> {
  return sumByStorage(guests, index, (disk, guest) =>
    disk.bytes === 'Unknown' && countsUnsizedDisks(guest, index)
      ? likelyBytes(disk, guest, index)
      : knownBytes(disk),
  );
}

/** Returns the copied disks that `neededBytes` has to bound, because they have no size. */
export function unsizedDisks(guest: Guest, index: PlanningIndex): readonly GuestVolume[] {
  return copiedDisks(guest, index).filter(
    ({ bytes }) => bytes === 'Unknown' && countsUnsizedDisks(guest, index),
  );
}

/**
 * Returns the space that the guests need on one target, by storage. A disk of unknown size may hold all data of its
 * storage on its node, so those data count once, in place of the known sizes. The need is infinite if that usage is unknown.
 */
export function neededBytes(guests: readonly Guest[], index: PlanningIndex): ReadonlyMap<string, number> {
  const bytesByStorage = new Map<string, number>();
  for (const [node, neighbours] of Map.groupBy(guests, (guest) => guest.node)) {
    const disks = neighbours.flatMap((guest) => unsizedDisks(guest, index));
    for (const [storage, bytes] of knownCopiedBytes(neighbours, index)) {
      const isUnsized = disks.some((disk) => disk.storage === storage);
      addTo(
        bytesByStorage,
        storage,
        isUnsized ? Math.max(bytes, mostStoredBytes(storage, node, index)) : bytes,
      );
    }
  }
  return bytesByStorage;
}

/** Like `copiedBytes`, but every disk of unknown size counts with its guess. */
export function likelyCopiedBytes(
  guests: readonly Guest[],
  index: StorageIndex,
): ReadonlyMap<string, number> {
  return sumByStorage(guests, index, (disk, guest) => likelyBytes(disk, guest, index));
}

function likelyBytes(disk: GuestVolume, guest: Guest, index: StorageIndex): number {
  if (disk.bytes !== 'Unknown') return disk.bytes;
  return Math.min(guessedDiskBytes(guest) ?? 0, mostUnsizedBytes(disk, guest, index));
}

/** Limits a guess, because a guest's disks cannot hold more data than their storage does on its node. */
function mostUnsizedBytes({ storage = '' }: GuestVolume, guest: Guest, index: StorageIndex): number {
  const disks = copiedDisks(guest, index).filter((disk) => disk.storage === storage);
  const unsizedCount = disks.filter(({ bytes }) => bytes === 'Unknown').length;
  return Math.max(0, mostStoredBytes(storage, guest.node, index) - sumBy(disks, knownBytes)) / unsizedCount;
}

/** Returns the used space of a node's storage, or Infinity if Proxmox does not report it. */
function mostStoredBytes(storage: string, node: string, index: StorageIndex): number {
  return storageFillOn(storage, node, index)?.usedBytes || Number.POSITIVE_INFINITY;
}

function storageFillOn(storage: string, node: string, index: StorageIndex) {
  return index.storage(storage)?.fills?.find((each) => each.node === node);
}

/** Like `copiedBytes`, but without any guess. */
export function knownCopiedBytes(guests: readonly Guest[], index: StorageIndex): ReadonlyMap<string, number> {
  return sumByStorage(guests, index, knownBytes);
}

function sumByStorage(
  guests: readonly Guest[],
  index: StorageIndex,
  bytesOf: (disk: GuestVolume, guest: Guest) => number,
): ReadonlyMap<string, number> {
  const bytesByStorage = new Map<string, number>();
  for (const guest of guests) {
    for (const disk of copiedDisks(guest, index)) {
      if (disk.storage !== undefined) addTo(bytesByStorage, disk.storage, bytesOf(disk, guest));
    }
  }
  return bytesByStorage;
}

/** Returns how many bytes may be copied to a node's storage, or Infinity if Proxmox does not report its usage. */
export function availableDiskBytes(storage: string, node: string, index: StorageIndex): number {
  const fill = storageFillOn(storage, node, index);
  if (fill === undefined) return Number.POSITIVE_INFINITY;
  return fill.totalBytes * (1 - MIN_FREE_FRACTION) - fill.usedBytes;
}

/** Returns the node's first storage that lacks space for the guests' disks, or undefined if all disks fit. */
export function fullStorage(
  guests: readonly Guest[],
  node: string,
  index: PlanningIndex,
): string | undefined {
  const copies = [...neededBytes(guests, index)];
  return copies.find(([storage, bytes]) => bytes > availableDiskBytes(storage, node, index))?.[0];
}

/** Returns the keys of the disks of unknown size for which alone the node lacks space. Those with a known size would fit. */
export function unsizedObstacles(
  guests: readonly Guest[],
  node: string,
  index: PlanningIndex,
): readonly string[] {
  const storage = fullStorage(guests, node, index);
  if (storage === undefined) return [];
  if ((knownCopiedBytes(guests, index).get(storage) ?? 0) > availableDiskBytes(storage, node, index))
    return [];
  const disks = guests.flatMap((guest) => unsizedDisks(guest, index));
  return disks.filter((disk) => disk.storage === storage).map(({ key }) => key);
}
