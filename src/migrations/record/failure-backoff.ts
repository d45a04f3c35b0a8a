import type { HistoryEntry } from '../../api/generated/balance-policy.ts';
import { exponentialBackoff } from '../../lib/backoff.ts';
import { isFailure, latestPastTime, type MigrationRecord } from './migration-record.ts';

/**
 * After this many consecutive failed migrations, a policy pauses all its migrations. The failures must
 * involve at least two guests and two target nodes, which suggests a cluster-wide cause.
 */
export const FAILURE_THRESHOLD = 3;
const BACKOFF_BASE_MS = 600_000;
const MAX_BACKOFF_MS = 43_200_000;
/** Failures more than two days apart have no common cause. A nightly window leaves a little more than a day between them. */
const MAX_GAP_MS = 172_800_000;

/**
 * Returns the backoff that is in effect because of consecutive failed migrations, or undefined if there is
 * none. When the backoff ends, one more plan is tried, and another failure doubles the delay. If all failures
 * involve the same target node, there is no backoff and plans avoid that node (`failing-targets.ts`).
 * A single guest has its own backoff. A retry ends the backoff, because it leaves no target that counts as failing.
 *
 * @returns The number of failures, and when the backoff ends, in epoch milliseconds on the Proxmox clock.
 */
export function failureBackoff({ history = [], failingTargets }: MigrationRecord, proxmoxTime: number) {
  if (failingTargets?.length === 0) return undefined;
  const series = consecutiveFailures(history);
  const failures = series.length;
  const isWidespread = (['vmid', 'target'] as const).every((key) =>
    series.some((each) => each[key] !== series[0]?.[key]),
  );
  if (failures < FAILURE_THRESHOLD || !isWidespread) return undefined;
  const endTimes = series.map(({ endTime }) => Date.parse(endTime) || 0);
  const lastEnd = latestPastTime(endTimes, proxmoxTime);
  if (lastEnd === undefined) return undefined;
  const until = lastEnd + exponentialBackoff(failures - FAILURE_THRESHOLD, BACKOFF_BASE_MS, MAX_BACKOFF_MS);
  return until > proxmoxTime ? { failures, until } : undefined;
}

/**
 * Returns the latest series of failures, newest first. A success ends it only for its own source: guests of other nodes
 * may migrate well while none can leave a broken node.
 */
function consecutiveFailures(history: readonly HistoryEntry[]): readonly HistoryEntry[] {
  const workingSources = new Set<string>();
  const series: HistoryEntry[] = [];
  for (const entry of history) {
    if (entry.outcome === 'Succeeded' && entry.source === series[0]?.source) break;
    if (entry.outcome === 'Succeeded') workingSources.add(entry.source);
    if (!isFailure(entry.outcome) || workingSources.has(entry.source)) continue;
    if (Date.parse(series.at(-1)?.endTime ?? entry.endTime) - Date.parse(entry.endTime) > MAX_GAP_MS) break;
    series.push(entry);
  }
  return series;
}
