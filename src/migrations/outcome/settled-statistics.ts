import { SETTLE_SECONDS } from '../../proxmox/inventory/guest-entry.ts';
import type { MigrationContext } from '../migration-context.ts';
import { latestPastTime } from '../record/migration-record.ts';

/**
 * Returns how many milliseconds to wait until the cluster's statistics reflect the most recent migration, or
 * 0 if they already do. The migrations of all BalancePolicies and NodeMaintenances on the cluster count,
 * even if their owner has been deleted.
 *
 * @param readTime When the statistics were read, on the Proxmox clock. Defaults to now.
 */
export async function readStatisticsDelayMs(context: MigrationContext, readTime?: number): Promise<number> {
  const { record, scratch, proxmox, signal } = context;
  const { history = [] } = record.status;
  const ends = [
    ...history.map(({ endTime }) => Date.parse(endTime) || 0),
    ...context.others().endTimes,
    ...(context.guestWatch.history?.endTimes() ?? []),
  ];
  // Also use the end time kept in memory, because `status.history` is empty if `historyLimit` is 0.
  if (scratch.lastEnd !== undefined) ends.push(scratch.lastEnd);
  if (ends.length === 0) return 0;
  const now = readTime ?? (await proxmox.readTime(signal));
  return Math.max(0, (latestPastTime(ends, now) ?? Number.NEGATIVE_INFINITY) + SETTLE_SECONDS * 1_000 - now);
}
