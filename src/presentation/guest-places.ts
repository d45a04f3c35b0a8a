import type { HistoryEntry } from '../api/generated/balance-policy.ts';
import type { NodeMaintenanceStatus } from '../api/generated/node-maintenance.ts';
import { ascending, partition } from '../lib/collections.ts';
import { describeAwayGuests } from '../maintenance/homes/away-guests.ts';
import { movedGuests } from '../migrations/record/companions.ts';

/** A guest that a maintenance has tried to move. */
interface GuestPlace {
  readonly vmid: number;
  readonly name: string;
  /** The source of its first migration. */
  readonly home: string;
  readonly node: string;
  /** Whether the cluster has shown the guest on `node`. Otherwise, its last successful migration went there. */
  readonly isSeen: boolean;
  readonly hasMigrated: boolean;
}

/**
 * Says in sentences where the guests of a maintenance's migrations are. Of a guest that has not been seen since its
 * last migration, it says only where that migration went.
 *
 * @param history The migrations, oldest first.
 */
export function describePlaces(
  history: readonly HistoryEntry[],
  seen: NodeMaintenanceStatus['places'],
): readonly string[] {
  const places = placesOf(history, seen);
  const [away, atHome] = partition(places, ({ home, node }) => home !== node);
  const [seenGuests, unseenGuests] = partition(away, ({ isSeen }) => isSeen);
  if (away.length > 0)
    return [...describeAwayGuests(seenGuests), ...describeAwayGuests(unseenGuests, 'Migrated')];
  const returned = atHome.filter(({ hasMigrated }) => hasMigrated);
  if (returned.length === 0) return [];
  return returned.every(({ isSeen }) => isSeen)
    ? ['Every guest that was migrated is back on its node.']
    : ['Every guest that was migrated away has been migrated back.'];
}

function placesOf(
  history: readonly HistoryEntry[],
  seen: NodeMaintenanceStatus['places'],
): readonly GuestPlace[] {
  const seenAt = history.findIndex(({ id }) => id === seen?.afterMigration);
  const places = new Map<number, GuestPlace>();
  for (const [at, entry] of history.entries())
    for (const { vmid, name } of movedGuests(entry)) {
      const before = places.get(vmid);
      const isSuccess = entry.outcome === 'Succeeded';
      const found = at <= seenAt ? seen?.guests.find((guest) => guest.vmid === vmid) : undefined;
      places.set(vmid, {
        vmid,
        name,
        home: before?.home ?? entry.source,
        node: found?.node ?? (isSuccess ? entry.target : entry.source),
        isSeen: found !== undefined,
        hasMigrated: isSuccess || before?.hasMigrated === true,
      });
    }
  return [...places.values()].sort(ascending(({ vmid }) => vmid));
}
