import { isStalledByHarm } from '../api/condition-updates.ts';
import type { HistoryEntry } from '../api/generated/balance-policy.ts';
import type { NodeMaintenanceStatus } from '../api/generated/node-maintenance.ts';
import { vmidAndName } from '../balancing/model/guest-name.ts';
import { partition } from '../lib/collections.ts';
import { describeAwayGuests } from '../maintenance/homes/away-guests.ts';
import { homesOf } from '../maintenance/homes/guest-homes.ts';
import { placesOf } from '../maintenance/homes/guest-places.ts';

/**
 * Says in sentences where the guests of a maintenance's migrations are. Of a guest that has not been seen since its
 * last migration, it says only where that migration went.
 *
 * @param history The migrations, oldest first.
 */
export function describePlaces(
  status: NodeMaintenanceStatus,
  history?: readonly HistoryEntry[],
): readonly string[] {
  // A container whose migration has failed may be on either node, and down.
  const [lostGuests, places] = partition(
    placesOf(status, history),
    ({ unseenFailure }) => unseenFailure !== undefined,
  );
  const failures = lostGuests.map(
    (guest) => `The last migration of ${vmidAndName(guest)} has failed. ${guest.unseenFailure}`,
  );
  const [migratedAway, atHome] = partition(places, ({ origin, node }) => origin !== node);
  // A guest may have left the history, or have been moved by an earlier maintenance.
  const olderAway = [...homesOf(status).values()].flatMap(({ vmid, home }) => {
    const node = status.places?.guests.find((guest) => guest.vmid === vmid)?.node ?? home;
    return node === home || places.some((place) => place.vmid === vmid)
      ? []
      : [{ vmid, home, node, isSeen: true }];
  });
  const away = [...migratedAway.map((guest) => ({ ...guest, home: guest.origin })), ...olderAway];
  const [seenGuests, unseenGuests] = partition(away, ({ isSeen }) => isSeen);
  if (away.length + failures.length > 0)
    return [...describeAwayGuests(seenGuests), ...describeAwayGuests(unseenGuests, 'Migrated'), ...failures];
  const returned = atHome.filter(({ hasMigrated }) => hasMigrated);
  const hasLeftGuestsAway = status.nodes?.some(({ state, guestsLeft }) => state === 'Done' && guestsLeft);
  // Beside a harmed guest, or one that HA has left away, these sentences would sound like a success.
  if (returned.length === 0 || isStalledByHarm(status) || hasLeftGuestsAway) return [];
  return returned.every(({ isSeen }) => isSeen)
    ? ['Every guest that was migrated is back on its node.']
    : ['Every guest that was migrated away has been migrated back.'];
}
