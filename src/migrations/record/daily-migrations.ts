import { POLICY_LIMITS } from '../../api/generated/status-limits.ts';
import { partition, sumBy } from '../../lib/collections.ts';
import { DAY_MS, HOUR_MS } from '../../lib/duration.ts';
import { formatTime } from '../../lib/timestamp.ts';
import type { MigrationRecord } from './migration-record.ts';

/**
 * Counts migrations in order to enforce `spec.maxMigrationsPerDay`. `status.dailyMigrations` has one entry
 * per hour, and so has `status.exemptMigrations`. An entry expires 24 hours after the last migration that it
 * counts. Times use the operator's clock.
 */

/** Returns the unexpired entries, newest first. Future times become `now`, in case the clock was set back. */
export function liveCounts(entries: MigrationRecord['dailyMigrations'], now: number) {
  return (entries ?? [])
    .filter(({ time }) => now - Date.parse(time) < DAY_MS)
    .map((entry) => (Date.parse(entry.time) > now ? { ...entry, time: formatTime(now) } : entry));
}

/** Returns the number of migrations in the last 24 hours. */
export function dailyTotal(entries: MigrationRecord['dailyMigrations'], now: number): number {
  return sumBy(liveCounts(entries, now), ({ count }) => count);
}

export function remainingDailyMigrations(status: MigrationRecord, limit: number, now: number): number {
  return Math.max(0, limit - dailyTotal(status.dailyMigrations, now));
}

/** Returns when the limit allows a migration again, in milliseconds since the epoch. */
export function nextDailyMigration(status: MigrationRecord, limit: number, now: number): number {
  let total = 0;
  for (const { time, count } of liveCounts(status.dailyMigrations, now)) {
    total += count;
    if (total >= limit) return Date.parse(time) + DAY_MS;
  }
  return now;
}

/** Records a migration as one that counts towards the limit, or as an exempt one. */
export function withDailyMigration<S extends MigrationRecord>(status: S, isCounted: boolean, now: number): S {
  const field = isCounted ? 'dailyMigrations' : 'exemptMigrations';
  const [thisHour, earlierHours] = partition(
    liveCounts(status[field], now),
    ({ time }) => Math.floor(Date.parse(time) / HOUR_MS) === Math.floor(now / HOUR_MS),
  );
  const entry = { time: formatTime(now), count: 1 + sumBy(thisHour, ({ count }) => count) };
  return { ...status, [field]: [entry, ...earlierHours].slice(0, POLICY_LIMITS.dailyMigrations) };
}
