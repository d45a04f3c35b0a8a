import type { MigrationEntry } from '../../api/generated/balance-policy.ts';
import { POLICY_LIMITS } from '../../api/generated/status-limits.ts';
import type { Cluster } from '../../balancing/model/cluster.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { movedGuests } from './companions.ts';
import { isLongDowntime } from './downtime.ts';
import type { MigrationEnd, MigrationRecord } from './migration-record.ts';

/**
 * Maintains `status.hardToMigrate`, which lists the VMs that load balancing must not move. A VM is listed if
 * an earlier migration did not converge, or caused a long downtime. The list cannot be derived from
 * `status.history`, because `historyLimit` may be 0. Times use the operator's clock.
 */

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
  const until = formatTime(now + HARD_TO_MIGRATE_DAYS * 86_400_000);
  const hardToMigrate = movedGuests(entry).flatMap(({ vmid, type }) =>
    type === 'qemu' ? { vmid, until } : [],
  );
  return mergeHardToMigrate(status, { hardToMigrate }, now);
}

/** Merges the list in `other` into the status. Keeps each VM's latest entry, and drops expired entries. */
export function mergeHardToMigrate<S extends MigrationRecord>(
  status: S,
  other: Pick<MigrationRecord, 'hardToMigrate'>,
  now: number,
): S {
  const live = [...(status.hardToMigrate ?? []), ...(other.hardToMigrate ?? [])]
    .filter(({ until }) => Date.parse(until) > now)
    .sort((left, right) => Date.parse(right.until) - Date.parse(left.until));
  if (live.length === 0 && status.hardToMigrate === undefined) return status;
  const latest = [...Map.groupBy(live, ({ vmid }) => vmid).values()].flatMap(([first]) => first ?? []);
  return { ...status, hardToMigrate: latest.slice(0, POLICY_LIMITS.hardToMigrate) };
}

/** Marks the listed VMs for the planner. A stopped VM has no memory to copy, so it is not marked. */
export function markHardToMigrate(cluster: Cluster, { hardToMigrate = [] }: MigrationRecord): Cluster {
  if (hardToMigrate.length === 0) return cluster;
  const ends = new Map(hardToMigrate.map(({ vmid, until }) => [vmid, until]));
  const guests = cluster.guests.map((guest) => {
    const until = guest.type === 'qemu' && guest.status !== 'stopped' ? ends.get(guest.vmid) : undefined;
    return until === undefined ? guest : { ...guest, hardToMigrateUntil: until };
  });
  return { ...cluster, guests };
}
