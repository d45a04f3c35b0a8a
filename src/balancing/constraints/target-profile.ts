import { examined, type Guest } from '../model/cluster.ts';
import type { ExaminedGuest } from '../model/guest-examination.ts';

const profiles = new WeakMap<ExaminedGuest, string>();

/**
 * Returns a cache key for the parts of a guest's examination that decide its targets. Guests with the same
 * key, node and size get the same result from `ownTargetBlock`, so a large cluster need not check a million
 * pairs.
 */
export function targetProfile(guest: Guest): string {
  const examination = examined(guest);
  if (examination === undefined) return '';
  const profile = profiles.get(examination) ?? profileOf(examination);
  profiles.set(examination, profile);
  // The targets of these guests depend on their own Pins, so they cannot share a key.
  const isIndividual = examination.needs?.hugepages === 'Gigabyte' || examination.ties !== undefined;
  return `${isIndividual ? guest.vmid : guest.type} ${guest.status} ${profile}`;
}

/** Serializes an examination without its volume names and sizes, which differ between any two guests. */
function profileOf({ volumes, ...rest }: ExaminedGuest): string {
  const kinds = volumes.map(({ volume, bytes: _, ...kind }) => [kind, kind.inSnapshot && volume]);
  return JSON.stringify([rest, kinds]);
}
