import type { HistoryEntry } from '../../api/generated/balance-policy.ts';
import type { ClusterHistoryEntry, PastReboot } from '../../api/generated/pve-cluster.ts';
import { CLUSTER_LIMITS } from '../../api/generated/status-limits.ts';
import { parseKey } from '../../kubernetes/client/kubernetes-object.ts';
import { sumBy } from '../../lib/collections.ts';
import { DAY_MS, parseDuration } from '../../lib/duration.ts';
import { usageError } from '../../lib/errors.ts';
import { countOf, present } from '../../lib/text/listing.ts';
import { mergeMigrations } from '../../migrations/record/cluster-history.ts';
import { MAINTENANCE_HISTORY_LIMIT } from '../../migrations/record/migration-record.ts';
import type { ClusterFacts, StoredClusterFacts } from '../../presentation/cluster-facts.ts';
import { describeEffect, describeTotals, totalHistory } from '../../presentation/history-totals.ts';
import {
  countDropped,
  isOfPolicy,
  mergedMigrations,
  mergedReboots,
  statusesOf,
  withMergedHistory,
} from '../../presentation/merged-history.ts';
import { durationOf } from '../../presentation/relative-time.ts';
import type { StoredMaintenance, StoredPolicy } from '../../resources/kinds.ts';
import { outcomeOf } from '../terminal/guest-columns.ts';
import { explainedLines, type TableView, tableViewOf } from '../terminal/plan-lines.ts';
import type { Style } from '../terminal/style.ts';
import { printable, tableOf } from '../terminal/table.ts';
import {
  type CommandOutput,
  joinSections,
  policyCommand,
  reportOf,
  type ViewInput,
} from './shared/policy-command.ts';
import { selectedClusters, unreadableNotes } from './shared/selection.ts';

type Ended = Pick<HistoryEntry, 'endTime'>;

const ENDED = { title: 'ENDED', cell: ({ endTime }: Ended) => endTime.slice(0, 16).replace('T', ' ') };

export const HISTORY_OPTIONS = {
  since: { value: 'DURATION', help: 'only those that ended in this time, such as 7d or 12h; default: all' },
} as const;

export const history = policyCommand({
  name: 'history',
  about: [
    'Lists the finished migrations and reboots of each cluster, newest last, including those of deleted policies ' +
      'and maintenances, and totals them. The tables have times in UTC.',
  ],
  options: HISTORY_OPTIONS,
  examples: ['history --since 7d', 'history lab --output json'],
  execute: async (request) => showHistory(await selectedClusters(request), request.values.since, request),
});

/** @param period The value of `--since`. */
export function showHistory(
  all: readonly StoredClusterFacts[],
  period: string | undefined,
  { io, style, wrap }: ViewInput,
): CommandOutput {
  const since = period === undefined ? 0 : io.clock.now() - parseSince(period);
  const isWanted = ({ endTime }: Ended) => Date.parse(endTime) >= since;
  const report = (object: StoredPolicy | StoredMaintenance) =>
    reportOf(object, {
      history: (object.status?.history ?? []).filter(isWanted),
      warning: describeGap(object, since),
    });
  const clusters = [...Map.groupBy(all, ({ clusterKey }) => clusterKey)].map(([key, entries]) => {
    const recorded = mergeMigrations(entries.map(mergedMigrations));
    const history = recorded.filter(isWanted);
    const reboots = entries.slice(0, 1).flatMap(mergedReboots).filter(isWanted);
    const totals = totalHistory(recorded, reboots.length, entries, since, io.clock.now());
    const gaps = [...new Set(entries.flatMap((facts) => describeGaps(facts, since)))];
    // A gap already says that the record is incomplete.
    const notes = describeTotals(
      gaps.length > 0 ? { ...totals, recordedSince: null } : totals,
      reboots.length,
    );
    const tables = [
      history.length === 0
        ? emptyHistoryLines(entries, gaps, period)
        : historyLines(history, entries, tableViewOf(io, style)),
      reboots.length === 0 ? [] : ['', ...rebootLines(reboots, style)],
    ];
    const metadata = parseKey(key);
    return {
      title: `PveCluster ${metadata.name} in namespace ${metadata.namespace}`,
      lines: [
        ...tables.flat(),
        ...gaps.flatMap(wrap),
        ...(history.length + reboots.length > 0 ? [''] : []),
        ...notes.flatMap(wrap),
      ],
      report: { ...metadata, history, reboots, totals, ...(gaps.length > 0 && { warning: gaps.join(' ') }) },
    };
  });
  return {
    lines: [...joinSections(clusters, style), ...unreadableNotes(all)],
    reports: all.flatMap(({ policy }) => policy ?? []).map(report),
    maintenances: [...new Set(all.flatMap(({ maintenances }) => maintenances))].map(report),
    clusters: clusters.map((each) => each.report),
  };
}

/** Whether a list, newest first, reaches back beyond `since`, in epoch milliseconds. */
function reachesBack(entries: readonly Ended[], since: number): boolean {
  return Date.parse(entries.at(-1)?.endTime ?? '') < since;
}

/** Returns the warnings about what the merged history may lack of the time after `since`. */
function describeGaps(facts: StoredClusterFacts, since: number): readonly string[] {
  const { policy, maintenances, cluster, name, commands } = facts;
  const { history = [], reboots = [] } = cluster?.status ?? {};
  const keepsOnly = (entries: readonly Ended[], limit: number, noun: string) =>
    entries.length >= limit &&
    !reachesBack(entries, since) &&
    `${commands ? 'The state file' : `PveCluster ${name}`} keeps only its last ${countOf(limit, noun)}.`;
  const ownerGaps = [
    policy && describeGap(policy, since, withMergedHistory(facts).history),
    ...(history.length > 0 ? [] : maintenances).map((each) => describeGap(each, since)),
  ];
  return present([
    keepsOnly(history, CLUSTER_LIMITS.history, 'migration'),
    // A state file's cluster has only the migrations of maintenances.
    ...(reachesBack(history, since) && !commands ? [] : ownerGaps),
    keepsOnly(reboots, CLUSTER_LIMITS.reboots, 'reboot'),
  ]);
}

/** Returns a warning if `kept` may lack a migration of the object that ended after `since`. */
function describeGap(
  object: StoredPolicy | StoredMaintenance,
  since: number,
  kept: readonly HistoryEntry[] = object.status?.history ?? [],
): string | undefined {
  if (reachesBack(kept, since)) return undefined;
  if (object.kind === 'NodeMaintenance')
    return kept.length < MAINTENANCE_HISTORY_LIMIT
      ? undefined
      : `NodeMaintenance ${object.metadata.name} keeps only its last ${MAINTENANCE_HISTORY_LIMIT} migrations.`;
  const dropped = countDropped({ ...object.status, history: kept });
  if (dropped === 0) return undefined;
  return `The history no longer has ${countOf(dropped, 'earlier migration')}: historyLimit is ${object.spec.historyLimit}.`;
}

/** Mentions the migrations in flight, because a user who has just approved a plan expects to see them here. */
function emptyHistoryLines(
  entries: readonly ClusterFacts[],
  gaps: readonly string[],
  period: string | undefined,
): readonly string[] {
  const inFlight = sumBy(
    [...new Set(entries.flatMap(statusesOf))],
    ({ migrations = [] }) => migrations.length,
  );
  const note = `${countOf(inFlight, 'migration')} in flight will be listed here afterwards.`;
  const emptiness = `The history has no migration${period === undefined ? '' : ` from the last ${period}`}.`;
  return present([gaps.length === 0 && emptiness, inFlight > 0 && note]);
}

/**
 * Formats the history table, oldest first.
 * @param ended Finished migrations, newest first.
 */
function historyLines(
  ended: readonly ClusterHistoryEntry[],
  shown: readonly ClusterFacts[],
  view: TableView,
): readonly string[] {
  const onlyPolicy = shown.length === 1 ? shown[0]?.policy : undefined;
  const entries = ended.toReversed().map((entry) => ({
    ...entry,
    ...(entry.outcome !== 'Succeeded' && entry.message !== undefined && { error: entry.message }),
  }));
  return explainedLines(entries, view, {
    hasStarted: true,
    before: [ENDED],
    after: [
      { title: 'TOOK', align: 'right', isOptional: true, cell: durationOf },
      { title: 'OUTCOME', cell: (entry) => outcomeOf(entry, view.style) },
      ended.some(({ downtime }) => downtime) && {
        title: 'DOWNTIME',
        align: 'right',
        isOptional: true,
        cell: ({ downtime = '-' }) => downtime,
      },
    ],
    remark: ({ owner }) =>
      isOfPolicy(owner, onlyPolicy) ? undefined : `Requested by ${owner.kind} ${owner.name}.`,
    footnote: (entry) => describeEffect(entry, ended),
  });
}

/** Formats the table of reboots, oldest first. */
function rebootLines(reboots: readonly PastReboot[], style: Style): readonly string[] {
  return tableOf(
    reboots.toReversed(),
    [
      ENDED,
      { title: 'REBOOT OF', cell: ({ node }) => printable(node) },
      { title: 'TOOK', align: 'right', cell: durationOf },
      { title: 'OUTCOME', cell: (reboot) => outcomeOf(reboot, style) },
      { title: 'KERNEL', cell: ({ kernel = '-' }) => printable(kernel) },
      { title: 'MAINTENANCE', cell: ({ maintenance }) => printable(maintenance) },
    ],
    style,
  );
}

/** Parses a Go duration into milliseconds. Unlike Go, it also accepts days. */
function parseSince(text: string): number {
  const [, days = '0', rest = ''] = /^(?:(\d+)d)?(.*)$/.exec(text) ?? [];
  const milliseconds = rest === '' && text !== '' ? 0 : parseDuration(rest);
  if (milliseconds !== undefined) return Number(days) * DAY_MS + milliseconds;
  throw usageError(`--since '${text}': must be a duration such as 7d, 12h or 1d12h.`);
}
