import type { MigrationEntry } from '../../api/generated/balance-policy.ts';
import type { HarmedGuest } from '../../api/generated/pve-cluster.ts';
import { POLICY_LIMITS } from '../../api/generated/status-limits.ts';
import type { Cluster } from '../../balancing/model/cluster.ts';
import { descending } from '../../lib/collections.ts';
import { DAY_MS } from '../../lib/duration.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { causeOf } from '../watch/watch-state.ts';
import { movedGuests } from './companions.ts';
import { isLongDowntime } from './downtime.ts';
import type { MigrationEnd, MigrationRecord, MigrationRestrictions } from './migration-record.ts';

/**
 * Maintains `status.hardToMigrate`, which lists the guests that load balancing must not move. A guest is listed if
 * an earlier migration did not converge, caused a long downtime, or harmed it. The list cannot be derived from
 * `status.history`, because `historyLimit` may be 0. Times use the operator's clock.
 */

type Entries = MigrationRestrictions['hardToMigrate'];

export const HARD_TO_MIGRATE_DAYS = 30;

/**
 * If the migration did not converge or had a long downtime, adds its VMs to the list. This applies even to a
 * migration that eventually succeeded.
 */
export function withHardToMigrateGuests<S extends MigrationRecord>(
  status: S,
  entry: MigrationEntry,
  end: MigrationEnd,
  now: number,
): S {
  if (!entry.notConverging && !end.notConverging && !isLongDowntime(end.downtime)) return status;
  const until = formatTime(now + HARD_TO_MIGRATE_DAYS * DAY_MS);
  const entries = movedGuests(entry).flatMap(({ vmid, type }) => (type === 'qemu' ? { vmid, until } : []));
  return mergeHardToMigrate(status, entries, now);
}

/** Adds the guests that came to harm after a migration. A lock, or a node that went down, is not the guest's weakness. */
export function withHarmedAsHardToMigrate<S extends MigrationRecord>(
  status: S,
  harmedGuests: readonly HarmedGuest[],
  now: number,
): S {
  const entries = harmedGuests
    .filter((guest) => causeOf(guest) !== 'Reboot' && guest.state !== 'Locked' && !guest.nodeWentDown)
    .map(({ vmid, harmTime }) => ({
      vmid,
      until: formatTime(Date.parse(harmTime) + HARD_TO_MIGRATE_DAYS * DAY_MS),
    }));
  return entries.length === 0 ? status : mergeHardToMigrate(status, entries, now);
}

export function mergeHardToMigrate<S extends MigrationRecord>(status: S, entries: Entries, now: number): S {
  const hardToMigrate = liveEntries([...(status.hardToMigrate ?? []), ...entries], now);
  return hardToMigrate.length === 0 && !status.hardToMigrate ? status : { ...status, hardToMigrate };
}

/** Keeps each guest's latest entry, and drops expired entries. */
function liveEntries(entries: Entries, now: number): Entries {
  const newestFirst = entries
    .filter(({ until }) => Date.parse(until) > now)
    .sort(descending(({ until }) => Date.parse(until)));
  const perGuest = [...Map.groupBy(newestFirst, ({ vmid }) => vmid).values()].flatMap(
    ([entry]) => entry ?? [],
  );
  return perGuest.slice(0, POLICY_LIMITS.hardToMigrate);
}

/** Marks the listed guests for the planner. A stopped guest moves without a pause and without harm, so it is not marked. */
export function markHardToMigrate(cluster: Cluster, entries: Entries, now: number): Cluster {
  const endTimes = new Map(liveEntries(entries, now).map(({ vmid, until }) => [vmid, until]));
  if (endTimes.size === 0) return cluster;
  const guests = cluster.guests.map((guest) => {
    const endTime = guest.status !== 'stopped' ? endTimes.get(guest.vmid) : undefined;
    return endTime === undefined ? guest : { ...guest, hardToMigrateUntil: endTime };
  });
  return { ...cluster, guests };
}
