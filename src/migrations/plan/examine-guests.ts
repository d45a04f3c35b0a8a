import type { Guest } from '../../balancing/model/cluster.ts';
import type { GuestExamination } from '../../balancing/model/guest-examination.ts';
import { readGuests } from '../../proxmox/guests/read-guests.ts';

/** The maximum number of guests whose configuration and migration preconditions one reconcile reads. */
export const MAX_EXAMINATIONS = 100;

/** Examines the running guests that have no examination, but none if they exceed `MAX_EXAMINATIONS`. */
export async function examineIfFew(
  guests: readonly Guest[],
  examine: (guest: Guest) => Promise<GuestExamination>,
): Promise<ReadonlyMap<number, GuestExamination>> {
  const unreadGuests = guests.filter(({ status, examination }) => status === 'running' && !examination);
  return unreadGuests.length > MAX_EXAMINATIONS ? new Map() : await readGuests(unreadGuests, examine);
}

export function examinationsOf(guests: readonly Guest[]): ReadonlyMap<number, GuestExamination> {
  return new Map(guests.flatMap(({ vmid, examination }) => (examination ? [[vmid, examination]] : [])));
}
