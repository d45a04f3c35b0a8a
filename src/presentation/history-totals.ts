import type { HistoryEntry } from '../api/generated/balance-policy.ts';
import { formatBytes, parseBytes } from '../lib/bytes.ts';
import { sum, sumBy } from '../lib/collections.ts';
import { formatDuration, parseDuration } from '../lib/duration.ts';
import { countOf, present } from '../lib/text/listing.ts';
import { formatTime } from '../lib/timestamp.ts';
import { formatDowntime } from '../migrations/record/downtime.ts';
import { isFailure } from '../migrations/record/migration-record.ts';
import { parseLoadSeries, type SeriesSample } from '../policy/status/load-series.ts';
import type { ClusterFacts } from './cluster-facts.ts';

/** What the migrations of a period have cost and gained. `history` prints this as JSON. */
export interface HistoryTotals {
  readonly migrations: number;
  readonly failures: number;
  readonly downtimeSeconds: number;
  /** The number of successful migrations whose task log names no downtime. */
  readonly unknownDowntimes: number;
  /** The memory of the VMs that have migrated. The history does not record copied disks. */
  readonly copiedMemoryBytes: number;
  /** The spreads before the first migration, and at the latest sample. Null unless both were recorded. */
  readonly imbalance: { readonly before: Spreads; readonly after: Spreads } | null;
  /** When the record begins, if that is later than the period. */
  readonly recordedSince: string | null;
}

/** The percentage points between the fullest and the emptiest node. */
interface Spreads {
  readonly time: string;
  readonly memory: number;
  readonly cpu: number;
}

/**
 * @param history All of a cluster's finished migrations, newest first.
 * @param since The start of the period in epoch milliseconds, or 0 for the whole record.
 */
export function totalHistory(
  history: readonly HistoryEntry[],
  owners: readonly ClusterFacts[],
  since: number,
  now: number,
): HistoryTotals {
  const entries = history.filter(({ endTime }) => Date.parse(endTime) >= since);
  const succeeded = entries.filter(({ outcome }) => outcome === 'Succeeded');
  const samples = owners
    .map(({ policy }) =>
      parseLoadSeries(policy?.status?.loadSeries ?? []).filter(({ isPartial }) => !isPartial),
    )
    .find(({ length }) => length > 0);
  const recordTimes = owners.flatMap(({ cluster, policy }) => [
    cluster?.metadata.creationTimestamp,
    policy?.metadata?.creationTimestamp,
  ]);
  const recordStart = Math.min(
    samples?.[0]?.timeMs ?? now,
    ...present([history.at(-1)?.endTime, ...recordTimes]).map(Date.parse),
  );
  return {
    migrations: entries.length,
    failures: entries.filter(({ outcome }) => isFailure(outcome)).length,
    downtimeSeconds: Math.round(sumBy(entries, ({ downtime = '' }) => parseDuration(downtime) ?? 0)) / 1_000,
    unknownDowntimes: succeeded.filter(({ downtime }) => downtime === undefined).length,
    copiedMemoryBytes: sum(
      succeeded.map(({ type, memory = '' }) => (type === 'qemu' && parseBytes(memory)) || 0),
    ),
    imbalance: spreadsAround(succeeded, samples ?? []),
    recordedSince: since > 0 && recordStart > since ? formatTime(recordStart) : null,
  };
}

function spreadsAround(entries: readonly HistoryEntry[], samples: readonly SeriesSample[]) {
  const before = samples.findLast(({ timeMs }) => timeMs < Date.parse(entries.at(-1)?.endTime ?? ''));
  const after = samples.findLast(({ timeMs }) => timeMs > Date.parse(entries[0]?.endTime ?? ''));
  return before && after ? { before: spreadsOf(before), after: spreadsOf(after) } : null;
}

function spreadsOf({ timeMs, memory, cpu }: SeriesSample): Spreads {
  return { time: formatTime(timeMs), memory: memory.highest - memory.lowest, cpu: cpu.highest - cpu.lowest };
}

/** Returns one paragraph for each finding. The totals come last. */
export function describeTotals(totals: HistoryTotals, hasReboots: boolean): readonly string[] {
  const { migrations, failures, downtimeSeconds, unknownDowntimes, imbalance, recordedSince } = totals;
  const downtime = (downtimeSeconds < 1 ? formatDowntime : formatDuration)(downtimeSeconds * 1_000);
  const figures = present([
    countOf(migrations, 'migration'),
    `${failures} failed`,
    `${unknownDowntimes > 0 ? 'at least ' : ''}${downtime} of downtime`,
    totals.copiedMemoryBytes > 0 && `${formatBytes(totals.copiedMemoryBytes)} of memory copied`,
  ]);
  const omissions = `copied disks${hasReboots ? ', and guests that went down with their node' : ''}`;
  const change = (resource: 'memory' | 'cpu') =>
    `from ${imbalance?.before[resource]}% to ${imbalance?.after[resource]}%`;
  return present([
    recordedSince !== null && `The record is shorter than this period: it begins at ${recordedSince}.`,
    imbalance !== null &&
      `Imbalance before and after: the spread of memory went ${change('memory')}, and that of CPU ${change('cpu')}.`,
    migrations > 0 && `Total: ${figures.join(', ')}. This leaves out ${omissions}.`,
  ]);
}
