import type { HistoryEntry } from '../../api/generated/balance-policy.ts';
import { parseDuration } from '../../lib/duration.ts';
import { usageError } from '../../lib/errors.ts';
import { DAY_MS, durationOf } from '../../presentation/relative-time.ts';
import { GUEST, MIGRATION, NAME } from '../terminal/guest-columns.ts';
import { outcomeOf } from '../terminal/migration-table.ts';
import type { Style } from '../terminal/style.ts';
import { type ItemColumn, printable, tableOf } from '../terminal/table.ts';
import { answerEach, policyCommand } from './policy-command.ts';

export const history = policyCommand({
  name: 'history',
  about: `Lists the migrations of a policy that have ended, the newest last. The policy remembers as many as its \`historyLimit\` says.
Times are those of the Proxmox VE cluster, in UTC.`,
  options: {
    since: { value: 'DURATION', help: 'only those that ended in this time, such as 7d or 12h; default: all' },
  },
  examples: ['history --since 7d', 'history lab --output json'],
  async answer({ policies, values, io, style }) {
    const since = values.since === undefined ? 0 : io.clock.now() - durationIn(values.since);
    return answerEach(await policies.all(), style, ({ status }) => {
      const ended = (status?.history ?? []).filter(({ endTime }) => Date.parse(endTime) >= since);
      return { lines: historyLines(ended, style), report: { history: ended } };
    });
  },
});

/** @param ended Finished migrations, newest first. */
function historyLines(ended: readonly HistoryEntry[], style: Style): readonly string[] {
  if (ended.length === 0) return ['No migration has ended in this time.'];
  const columns: readonly (ItemColumn<HistoryEntry> | false)[] = [
    { title: 'ENDED', cell: ({ endTime }) => endTime.slice(0, 16).replace('T', ' ') },
    GUEST,
    NAME,
    MIGRATION,
    { title: 'TOOK', align: 'right', cell: durationOf },
    { title: 'OUTCOME', cell: (entry) => outcomeOf(entry, style) },
    ended.some(({ downtime }) => downtime) && {
      title: 'DOWNTIME',
      align: 'right',
      cell: ({ downtime = '-' }) => downtime,
    },
  ];
  return tableOf(ended.toReversed(), columns, style, ({ outcome, message }) =>
    outcome === 'Succeeded' || message === undefined ? [] : [style('dim', `    ${printable(message)}`)],
  );
}

/** Parses a Go duration into milliseconds. Unlike Go, it also accepts days. */
function durationIn(text: string): number {
  const [, days = '0', rest = ''] = /^(?:(\d+)d)?(.*)$/.exec(text) ?? [];
  const milliseconds = rest === '' && text !== '' ? 0 : parseDuration(rest);
  if (milliseconds !== undefined) return Number(days) * DAY_MS + milliseconds;
  throw usageError(`--since '${text}': must be a duration such as 7d, 12h or 1d12h.`);
}
