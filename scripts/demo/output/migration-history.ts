import type { HistoryEntry } from '../../../src/api/generated/balance-policy.ts';
import { formatTable, printable } from '../../../src/commands/terminal/table.ts';
import { durationOf } from '../../../src/presentation/relative-time.ts';

const MAX_NAME_LENGTH = 20;

/** The migrations as a table, oldest first. */
export function historyTable(history: readonly HistoryEntry[]): string[] {
  return formatTable(
    [
      { title: '#', align: 'right' },
      { title: 'GUEST' },
      { title: 'NAME' },
      { title: 'FROM' },
      { title: 'TO' },
      { title: 'MEMORY', align: 'right' },
      { title: 'TOOK', align: 'right' },
      { title: 'OUTCOME' },
    ],
    history
      .toReversed()
      .map((entry, index) => [
        String(index + 1),
        `${entry.type}/${entry.vmid}`,
        printable(entry.name, MAX_NAME_LENGTH),
        entry.source,
        entry.target,
        entry.memory ?? '-',
        durationOf(entry),
        entry.outcome,
      ]),
  );
}
