import { isDeepStrictEqual } from 'node:util';
import type { WatchedGuest } from '../../api/generated/pve-cluster.ts';
import { formatTime } from '../../lib/timestamp.ts';
import type { MigrationContext, RecordChange } from '../migration-context.ts';
import { withHarmedAsHardToMigrate } from '../record/hard-to-migrate.ts';
import { isOwnFailure } from './retreats.ts';
import { withWatched } from './watch-record.ts';
import { hasFailedToStart } from './watch-state.ts';
import { withHarmInHistory } from './watched-migrations.ts';

/** Copies what the cluster's watch has found into an owner's record. It writes only if that changes the record. */
export async function followHarm(context: MigrationContext): Promise<void> {
  const { record, guestWatch, clock, purpose } = context;
  await adoptDownGuests(context);
  const { harmedGuests = [], possiblyHarmedGuests = [] } = guestWatch.lists();
  // A maintenance blames a failed start on the node, so that the guest returns after the repair. A policy would try
  // the guest on one node after another, every day.
  const fragileGuests = [...harmedGuests, ...possiblyHarmedGuests].filter(
    (guest) => !hasFailedToStart(guest) || (purpose === 'Balancing' && isOwnFailure(record.status, guest)),
  );
  const withListedHarm: RecordChange = (status) =>
    withHarmedAsHardToMigrate(withHarmInHistory(status, harmedGuests), fragileGuests, clock.now());
  if (!isDeepStrictEqual(withListedHarm(record.status), record.status)) await record.store(withListedHarm);
}

/** Hands the guests of the retired field `failingTargets[].downGuest` over to the watch. */
async function adoptDownGuests(context: MigrationContext): Promise<void> {
  const { record, guestWatch, signal, ended } = context;
  const { failingTargets = [], history = [] } = record.status;
  if (!failingTargets.some(({ downGuest }) => downGuest !== undefined)) return;
  const { cluster, proxmoxTime } = await context.readInventory(signal, ended);
  const guests = failingTargets.flatMap(({ node: target, since, downGuest }): readonly WatchedGuest[] => {
    const guest = cluster.guests.find(({ vmid }) => vmid === downGuest);
    if (!guest) return [];
    const { vmid, type, name, node } = guest;
    const entry = history.find((each) => each.endTime === since && each.target === target);
    const { id: migration = 'unknown', source, startTime = since } = entry ?? {};
    const place = { node, target, ...(source !== undefined && { source }) };
    return [{ vmid, type, name, ...place, migration, startTime, since: formatTime(proxmoxTime) }];
  });
  await guestWatch.store((lists) => withWatched(lists, guests));
  const isUnreadable = (vmid: number | undefined) => cluster.unreadable.some((guest) => guest.vmid === vmid);
  await record.store((status) => ({
    ...status,
    failingTargets: (status.failingTargets ?? []).map((entry) => {
      const { downGuest, ...bareEntry } = entry;
      return isUnreadable(downGuest) ? entry : bareEntry;
    }),
  }));
}
