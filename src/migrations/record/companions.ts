import type { MigrationEntry } from '../../api/generated/balance-policy.ts';
import { POLICY_LIMITS } from '../../api/generated/status-limits.ts';
import type { GuestType } from '../../balancing/model/cluster.ts';
import type { PlannedMigration } from '../../balancing/model/plan.ts';
import { sumBy } from '../../lib/collections.ts';
import { shorten } from '../../lib/text/shortened-text.ts';
import type { GuestOnNode } from '../../proxmox/responses/guest-responses.ts';

/**
 * When asked to migrate one guest, Proxmox HA also moves the guests that an HA affinity rule keeps together
 * with it. We call those guests its companions.
 */

// The CRD's validation rules limit the companions of a whole list.
export const MAX_PLANNED_COMPANIONS = 40;
export const MAX_IN_FLIGHT_COMPANIONS = 64;
export const MAX_HISTORY_COMPANIONS = 48;

export interface MovedGuest {
  readonly vmid: number;
  readonly type: GuestType;
  readonly name: string;
}

/** A migration of any form: planned, in flight or ended. */
interface GuestGroup extends MovedGuest {
  readonly companions?: readonly MovedGuest[];
}

export function describeMovedGuest({ type, vmid, name }: MovedGuest): string {
  return `${type}/${vmid} '${name}'`;
}

/** Returns the `companions` field of an entry, or an empty object if there are no companions. */
export function companionsField(companions: GuestGroup['companions']): Pick<MigrationEntry, 'companions'> {
  if (companions === undefined || companions.length === 0) return {};
  return {
    companions: companions.map(({ vmid, type, name }) => ({
      vmid,
      type,
      name: shorten(name, POLICY_LIMITS['history[].companions[].name']),
    })),
  };
}

/** Returns the guest named in the migrate request, followed by its companions. */
export function movedGuests({ vmid, type, name, companions = [] }: GuestGroup): readonly MovedGuest[] {
  return [{ vmid, type, name }, ...companions];
}

/** Returns a reference to the guest on the migration's source node. */
export function onSource(
  { source }: Pick<GuestMove, 'source'>,
  { vmid, type }: Pick<MovedGuest, 'vmid' | 'type'>,
): GuestOnNode {
  return { vmid, type, node: source };
}

/** Returns the longest prefix of `entries` that has at most `max` companions in total. */
export function withinCompanionLimit<T extends { readonly companions?: readonly unknown[] }>(
  entries: readonly T[],
  max: number,
): readonly T[] {
  let count = 0;
  const end = entries.findIndex((entry) => {
    count += entry.companions?.length ?? 0;
    return count > max;
  });
  return end === -1 ? entries : entries.slice(0, end);
}

/** Returns the total memory of a guest and its companions. */
export function movedBytes({ memoryBytes, companions }: PlannedMigration): number {
  return memoryBytes + sumBy(companions, (each) => each.memoryBytes);
}

export interface GuestMove {
  readonly vmid: number;
  readonly source: string;
  readonly target: string;
}

export function guestMovesOf(migration: GuestGroup & GuestMove): readonly GuestMove[] {
  const { source, target } = migration;
  return movedGuests(migration).map(({ vmid }) => ({ vmid, source, target }));
}
