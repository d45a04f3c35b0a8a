import type { Guest } from '../../balancing/model/cluster.ts';
import type { GuestExamination } from '../../balancing/model/guest-examination.ts';

/** Returns the examination of each guest, by VMID. */
export async function examineAll(
  guests: readonly Guest[],
  examine: (guest: Guest) => Promise<GuestExamination>,
): Promise<ReadonlyMap<number, GuestExamination>> {
  return new Map(await Promise.all(guests.map(async (guest) => [guest.vmid, await examine(guest)] as const)));
}
