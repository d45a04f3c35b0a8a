import { sumBy } from '../../lib/collections.ts';
import { DAY_MS, parseDuration } from '../../lib/duration.ts';
import { usageError } from '../../lib/errors.ts';
import { countOf, present } from '../../lib/text/listing.ts';
import type { ClusterFacts } from '../../presentation/cluster-facts.ts';
import type { PastMigration } from '../../presentation/cluster-view.ts';
import { durationOf } from '../../presentation/relative-time.ts';
import { clusterHistory, statusesOf } from '../../presentation/view-migrations.ts';
import type { StoredMaintenance, StoredPolicy } from '../../resources/kinds.ts';
import { outcomeOf } from '../terminal/guest-columns.ts';
import { explainedLines, type TableView, tableViewOf } from '../terminal/plan-lines.ts';
import { joinSections, policyCommand, reportOf, titleOf } from './shared/policy-command.ts';
import { selectedClusters, unreadableNotes } from './shared/selection.ts';

export const history = policyCommand({
  name: 'history',
  about: [
    'Lists the finished migrations of policies and maintenances, newest last. A policy keeps ' +
      '`historyLimit` entries. Times are those of the Proxmox VE cluster, in UTC.',
  ],
  options: {
    since: { value: 'DURATION', help: 'only those that ended in this time, such as 7d or 12h; default: all' },
  },
  examples: ['history --since 7d', 'history lab --output json'],
  async execute(request) {
    const { values, io, style } = request;
    const since = values.since === undefined ? 0 : io.clock.now() - parseSince(values.since);
    const all = await selectedClusters(request);
    const isWanted = ({ endTime }: PastMigration) => Date.parse(endTime) >= since;
    const report = (object: StoredPolicy | StoredMaintenance) =>
      reportOf(object, { history: (object.status?.history ?? []).filter(isWanted) });
    function linesOf(facts: ClusterFacts): readonly string[] {
      const ended = clusterHistory(facts).filter(isWanted);
      return ended.length === 0 ? emptyHistoryLines(facts) : historyLines(ended, tableViewOf(io, style));
    }
    const sections = all.map((facts) => ({
      title: facts.policy ? titleOf(facts.policy) : `PveCluster ${facts.name}`,
      lines: linesOf(facts),
    }));
    return {
      lines: [...joinSections(sections, style), ...unreadableNotes(all)],
      reports: all.flatMap(({ policy }) => policy ?? []).map(report),
      maintenances: [...new Set(all.flatMap(({ maintenances }) => maintenances))].map(report),
    };
  },
});

/** Mentions the migrations in flight, because a user who has just approved a plan expects to see them here. */
function emptyHistoryLines(facts: ClusterFacts): readonly string[] {
  const inFlight = sumBy(statusesOf(facts), ({ migrations = [] }) => migrations.length);
  const note = `${countOf(inFlight, 'migration')} in flight will be listed here afterwards.`;
  return present(['No migration has ended in this time.', inFlight > 0 && note]);
}

/**
 * Formats the history table, oldest first.
 * @param ended Finished migrations, newest first.
 */
function historyLines(ended: readonly PastMigration[], view: TableView): readonly string[] {
  const entries = ended.toReversed().map((entry) => ({
    ...entry,
    ...(entry.outcome !== 'Succeeded' && entry.message !== undefined && { error: entry.message }),
  }));
  return explainedLines(entries, view, {
    before: [{ title: 'ENDED', cell: ({ endTime }) => endTime.slice(0, 16).replace('T', ' ') }],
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
    remark: ({ maintenance }) => maintenance && `Requested by NodeMaintenance ${maintenance}.`,
  });
}

/** Parses a Go duration into milliseconds. Unlike Go, it also accepts days. */
function parseSince(text: string): number {
  const [, days = '0', rest = ''] = /^(?:(\d+)d)?(.*)$/.exec(text) ?? [];
  const milliseconds = rest === '' && text !== '' ? 0 : parseDuration(rest);
  if (milliseconds !== undefined) return Number(days) * DAY_MS + milliseconds;
  throw usageError(`--since '${text}': must be a duration such as 7d, 12h or 1d12h.`);
}
