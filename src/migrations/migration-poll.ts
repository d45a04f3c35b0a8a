import type { MigrationEntry } from '../api/generated/balance-policy.ts';
import { isLongWait, LONG_POLL_MS } from '../lib/long-wait.ts';

/** The poll interval for in-flight migrations (docs/development/proxmox-api.md §7.7). */
const POLL_MS = 2_000;
const MAX_POLL_MS = 300_000;

/** Returns the time until the next poll. It is longer once every migration in flight has lasted long. */
export function migrationPollMs(migrations: readonly MigrationEntry[] = [], now: number): number {
  const areAllLong = migrations.every(({ intentTime }) => isLongWait(now - Date.parse(intentTime)));
  return migrations.length > 0 && areAllLong
    ? Math.min(LONG_POLL_MS.migration * migrations.length, MAX_POLL_MS)
    : POLL_MS;
}
