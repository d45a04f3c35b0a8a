import { exponentialBackoff } from '../../lib/backoff.ts';
import { latestPastTime, type MigrationRecord } from './migration-record.ts';

/**
 * After this many consecutive failed migrations, a policy pauses all its migrations. The failures must
 * involve at least two target nodes, which suggests a cluster-wide cause.
 */
export const FAILURE_THRESHOLD = 3;
const BACKOFF_BASE_MS = 600_000;
const MAX_BACKOFF_MS = 21_600_000;

/**
 * Returns the backoff that is in effect because of consecutive failed migrations, or undefined if there is
 * none. When the backoff ends, one more plan is tried, and another failure doubles the delay. If all failures
 * involve the same target node, there is no backoff and plans avoid that node (`failing-targets.ts`).
 * A retry ends the backoff, because it leaves no target that counts as failing.
 *
 * @returns The number of failures, and when the backoff ends, in epoch milliseconds on the Proxmox clock.
 */
export function failureBackoff({ history = [], failingTargets }: MigrationRecord, proxmoxTime: number) {
  if (failingTargets?.length === 0) return undefined;
  const attempted = history.filter(({ outcome }) => outcome !== 'NotStarted' && outcome !== 'Superseded');
  const succeeded = attempted.findIndex(({ outcome }) => outcome === 'Succeeded');
  const failures = succeeded < 0 ? attempted.length : succeeded;
  const failed = attempted.slice(0, failures);
  if (failures < FAILURE_THRESHOLD || new Set(failed.map(({ target }) => target)).size < 2) return undefined;
  const ends = failed.map(({ endTime }) => Date.parse(endTime) || 0);
  const last = latestPastTime(ends, proxmoxTime);
  if (last === undefined) return undefined;
  const until = last + exponentialBackoff(failures - FAILURE_THRESHOLD, BACKOFF_BASE_MS, MAX_BACKOFF_MS);
  return until > proxmoxTime ? { failures, until } : undefined;
}
