import { exponentialBackoff } from '../../lib/backoff.ts';
import { latestPast, type MigrationRecord } from './migration-record.ts';

/**
 * The number of consecutive failures that pauses all migrations. They must involve several targets, which
 * suggests a cluster-wide cause.
 */
const PAUSES_AFTER = 3;
const FIRST_PAUSE_MS = 600_000;
const LONGEST_PAUSE_MS = 21_600_000;

export interface FailingPause {
  readonly failures: number;
  /** When the backoff ends, in milliseconds of Proxmox time like the history. */
  readonly until: number;
}

/**
 * Returns the active backoff after consecutive failed migrations, if any. When it ends, one more plan is
 * tried, and another failure doubles the delay. A single bad target is avoided instead
 * (`failing-targets.ts`).
 */
export function failingPause(
  { history = [] }: Pick<MigrationRecord, 'history'>,
  proxmoxTime: number,
): FailingPause | undefined {
  const telling = history.filter(({ outcome }) => outcome !== 'NotStarted' && outcome !== 'Superseded');
  const succeeded = telling.findIndex(({ outcome }) => outcome === 'Succeeded');
  const failures = succeeded < 0 ? telling.length : succeeded;
  const failed = telling.slice(0, failures);
  if (failures < PAUSES_AFTER || new Set(failed.map(({ target }) => target)).size < 2) return undefined;
  const ends = failed.map(({ endTime }) => Date.parse(endTime) || 0);
  const last = latestPast(ends, proxmoxTime);
  if (last === undefined) return undefined;
  const until = last + exponentialBackoff(failures - PAUSES_AFTER, FIRST_PAUSE_MS, LONGEST_PAUSE_MS);
  return until > proxmoxTime ? { failures, until } : undefined;
}
