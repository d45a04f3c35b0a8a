import { examined, type Guest } from '../model/cluster.ts';
import type { ExaminedGuest } from '../model/guest-examination.ts';

const profiles = new WeakMap<ExaminedGuest, string>();

/**
 * Returns a cache key for the parts of a guest's configuration that determine which nodes it can migrate to.
 * Guests with the same key, node and size get the same result from `ownTargetBlock`. In a large cluster, this
 * avoids checking a million guest-node pairs.
 */
export function targetProfile(guest: Guest): string {
  const examination = examined(guest);
  if (guest.homeNode !== undefined) return String(guest.vmid);
  // A guest's type and status decide whether it is tied to the vendor of its node's CPU.
  const guestKey = `${guest.type} ${guest.status} ${guest.onlyTargets?.join()}`;
  if (examination === undefined) return guestKey;
  const profile = profiles.get(examination) ?? profileOf(examination);
  profiles.set(examination, profile);
  // A guest with 1 GiB hugepages or with dependencies on its node (`ties`) gets a unique key, because its
  // allowed targets depend on the Pin rules that select it.
  const isIndividual = examination.needs?.hugepages === 'Gigabyte' || examination.ties !== undefined;
  return `${isIndividual ? guest.vmid : ''} ${guestKey} ${profile}`;
}

/** Serializes an examination without its volume names and sizes, which differ between any two guests. */
function profileOf({ volumes, ...rest }: ExaminedGuest): string {
  const kinds = volumes.map(({ volume, bytes: _, ...kind }) => [kind, kind.inSnapshot && volume]);
  return JSON.stringify([rest, kinds]);
}
