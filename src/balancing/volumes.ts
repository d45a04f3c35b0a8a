import type { ClusterIndex } from './cluster-index.ts';
import type { ExaminedGuest, GuestVolume } from './guest-examination.ts';

/** Whether only one node has the volume. Moving the guest then means copying it. */
export function isLocal(volume: GuestVolume, index: Pick<ClusterIndex, 'storage'>): boolean {
  if (volume.local || volume.storage === undefined) return true;
  return index.storage(volume.storage)?.shared === false;
}

/** Returns the disks that a migration of the guest would have to copy. */
export function localDisks({ volumes }: ExaminedGuest, index: ClusterIndex): readonly GuestVolume[] {
  return volumes.filter((volume) => volume.kind === 'Disk' && isLocal(volume, index));
}

/** Whether the volume is attached to the guest, as opposed to unused or referenced only by a snapshot. */
export function isInUse({ key, volume }: GuestVolume): boolean {
  return key !== volume && !key.startsWith('unused');
}
