import type { MigrationEntry } from '../../api/generated/balance-policy.ts';
import { POLICY_LIMITS } from '../../api/generated/status-limits.ts';
import type { Cluster } from '../../balancing/model/cluster.ts';
import { descending } from '../../lib/collections.ts';
import { DAY_MS } from '../../lib/duration.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { movedGuests } from './companions.ts';
import { isLongDowntime } from './downtime.ts';
import type { MigrationEnd, MigrationRecord, MigrationRestrictions } from './migration-record.ts';

/**
 * Maintains `status.hardToMigrate`, which lists the VMs that load balancing must not move. A VM is listed if
 * an earlier migration did not converge, or caused a long downtime. The list cannot be derived from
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
  const added = movedGuests(entry).flatMap(({ vmid, type }) => (type === 'qemu' ? { vmid, until } : []));
  return mergeHardToMigrate(status, added, now);
}

export function mergeHardToMigrate<S extends MigrationRecord>(status: S, added: Entries, now: number): S {
  const hardToMigrate = liveEntries([...(status.hardToMigrate ?? []), ...added], now);
  return hardToMigrate.length === 0 && !status.hardToMigrate ? status : { ...status, hardToMigrate };
}

/** Keeps each VM's latest entry, and drops expired entries. */
function liveEntries(entries: Entries, now: number): Entries {
  const live = entries
    .filter(({ until }) => Date.parse(until) > now)
    .sort(descending(({ until }) => Date.parse(until)));
  const latest = [...Map.groupBy(live, ({ vmid }) => vmid).values()].flatMap(([first]) => first ?? []);
  return latest.slice(0, POLICY_LIMITS.hardToMigrate);
}

/** Marks the listed VMs for the planner. A stopped VM has no memory to copy, so it is not marked. */
export function markHardToMigrate(cluster: Cluster, entries: Entries, now: number): Cluster {
  const ends = new Map(liveEntries(entries, now).map(({ vmid, until }) => [vmid, until]));
  if (ends.size === 0) return cluster;
  const guests = cluster.guests.map((guest) => {
    const until = guest.type === 'qemu' && guest.status !== 'stopped' ? ends.get(guest.vmid) : undefined;
    return until === undefined ? guest : { ...guest, hardToMigrateUntil: until };
  });
  return { ...cluster, guests };
}
