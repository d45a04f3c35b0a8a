import type { HistoryEntry } from '../api/generated/balance-policy.ts';
import { formatBytes, parseBytes } from '../lib/bytes.ts';
import { sum, sumBy } from '../lib/collections.ts';
import { formatDuration, parseDuration } from '../lib/duration.ts';
import { countOf, present } from '../lib/text/listing.ts';
import { formatTime } from '../lib/timestamp.ts';
import { formatDowntime } from '../migrations/record/downtime.ts';
import { isFailure, planIdOf, wasRunning } from '../migrations/record/migration-record.ts';
import { parseLoadSeries } from '../policy/status/load-series.ts';
import type { ClusterFacts } from './cluster-facts.ts';

/** What the migrations of a period have cost. `history` prints this as JSON. */
export interface HistoryTotals {
  readonly migrations: number;
  readonly failures: number;
  readonly downtimeSeconds: number;
  /** The number of migrations and reboots whose downtime `downtimeSeconds` lacks. */
  readonly unknownDowntimes: number;
  /** The memory of the VMs that have migrated. The history does not record copied disks. */
  readonly copiedMemoryBytes: number;
  /** When the record begins, if that is later than the period. */
  readonly recordedSince: string | null;
}

/**
 * @param history All of a cluster's finished migrations, newest first.
 * @param rebootCount The period's reboots. Their record does not say which guests went down, or for how long.
 * @param since The start of the period in epoch milliseconds, or 0 for the whole record.
 */
export function totalHistory(
  history: readonly HistoryEntry[],
  rebootCount: number,
  owners: readonly ClusterFacts[],
  since: number,
  now: number,
): HistoryTotals {
  const entries = history.filter(({ endTime }) => Date.parse(endTime) >= since);
  const succeeded = entries.filter(({ outcome }) => outcome === 'Succeeded');
  const samples = owners.flatMap(({ policy }) => parseLoadSeries(policy?.status?.loadSeries ?? []));
  const recordTimes = owners.flatMap(({ cluster, policy }) => [
    cluster?.metadata.creationTimestamp,
    policy?.metadata?.creationTimestamp,
  ]);
  const recordStart = Math.min(
    samples[0]?.timeMs ?? now,
    ...present([history.at(-1)?.endTime, ...recordTimes]).map(Date.parse),
  );
  return {
    migrations: entries.length,
    failures: entries.filter(({ outcome }) => isFailure(outcome)).length,
    downtimeSeconds: Math.round(sumBy(entries, ({ downtime = '' }) => parseDuration(downtime) ?? 0)) / 1_000,
    unknownDowntimes: entries.filter(hasUnknownDowntime).length + rebootCount,
    copiedMemoryBytes: sum(
      succeeded.map(({ type, memory = '' }) => (type === 'qemu' && parseBytes(memory)) || 0),
    ),
    recordedSince: since > 0 && recordStart > since ? formatTime(recordStart) : null,
  };
}

/** Whether a migration may have paused or stopped a guest for longer than its `downtime` says. */
function hasUnknownDowntime(entry: HistoryEntry): boolean {
  const { outcome, type, upid, downtime, companions = [] } = entry;
  if (!wasRunning(entry) || outcome === 'Refused' || outcome === 'Superseded') return false;
  // A task that has met a lost quorum may have shut its container down already.
  if (outcome === 'NotStarted') return type === 'lxc' && upid !== undefined;
  // Of guests that HA moves together, only one has its downtime recorded.
  return downtime === undefined || companions.length > 0;
}

/** Returns one paragraph for each finding. The totals come last. */
export function describeTotals(totals: HistoryTotals, rebootCount: number): readonly string[] {
  const { migrations, failures, downtimeSeconds, unknownDowntimes, recordedSince } = totals;
  const downtime = (downtimeSeconds < 1 ? formatDowntime : formatDuration)(downtimeSeconds * 1_000);
  const isPartial = unknownDowntimes > 0;
  const figures = present([
    `${countOf(migrations, 'migration')} (${failures} failed)`,
    (downtimeSeconds > 0 || !isPartial) && `${isPartial ? 'at least ' : ''}${downtime} of downtime`,
    totals.copiedMemoryBytes > 0 &&
      `${formatBytes(totals.copiedMemoryBytes)} of memory copied (disks are not counted)`,
  ]);
  const unmeasured = present([
    unknownDowntimes > rebootCount && countOf(unknownDowntimes - rebootCount, 'migration'),
    rebootCount > 0 && countOf(rebootCount, 'reboot'),
  ]);
  const gap = isPartial && `The downtime of ${unmeasured.join(' and ')} is unknown.`;
  const total = present([migrations > 0 && `Total: ${figures.join(', ')}.`, gap]).join(' ');
  return present([
    recordedSince !== null && `The record is shorter than this period: it begins at ${recordedSince}.`,
    total !== '' && total,
  ]);
}

/** Says what a run has achieved, if `entry` is its last successful migration. `history` has the newest first. */
export function describeEffect(entry: HistoryEntry, history: readonly HistoryEntry[]): string | undefined {
  const lastOfRun = history.find((other) => other.imbalance && planIdOf(other) === planIdOf(entry));
  const effect = lastOfRun?.id === entry.id ? entry.imbalance : undefined;
  return effect && `The imbalance was ${effect.before} before this run, and ${effect.after} after it.`;
}
