import type { HistoryEntry, MigrationEntry, PlanEntry } from '../../api/generated/balance-policy.ts';
import { formatDuration } from '../../lib/duration.ts';
import { describeNotConverging } from '../../migrations/record/downtime.ts';
import { durationOf } from '../../presentation/relative-time.ts';
import { bar } from './bar.ts';
import { GUEST, MIGRATION, nameColumn } from './guest-columns.ts';
import type { View } from './live-screen.ts';
import type { StatusObservation } from './observation.ts';
import type { Style } from './style.ts';
import { fitsWidth, type ItemColumn, tableOf } from './table.ts';

type Row = Pick<PlanEntry, 'type' | 'vmid' | 'name' | 'source' | 'target'> & {
  readonly memory?: string;
  /** Renders the state with a progress bar of the given width. */
  readonly renderState: (width: number) => string;
  readonly time: string;
};

/** The table layouts, from widest to narrowest. */
const LAYOUTS = [
  { name: 20, bar: 16, hasMemory: true },
  { name: 12, bar: 8, hasMemory: true },
  { name: 12, bar: 8, hasMemory: false },
  { name: 0, bar: 0, hasMemory: false },
];

/**
 * Renders as many migrations as fit: in flight first, then waiting, then finished. Returns no lines if there
 * are no migrations.
 */
export function migrationTable(
  { policy, waiting, startTimes }: StatusObservation,
  { columns, rows, now, style }: View,
): readonly string[] {
  const { migrations = [], history = [] } = policy.status ?? {};
  const all: readonly Row[] = [
    ...migrations.map((entry) => ({
      ...entry,
      renderState: (width: number) => progressOf(entry, width, style),
      time: formatDuration(now - (startTimes.get(entry.id) ?? now)),
    })),
    ...waiting.map((entry) => ({ ...entry, renderState: () => style('dim', 'Waiting'), time: '' })),
    ...history.map((entry) => ({
      ...entry,
      renderState: () => outcomeOf(entry, style),
      time: durationOf(entry),
    })),
  ];
  if (all.length === 0) return [];
  const maxRows = Math.max(2, rows - 1);
  const shown = all.length <= maxRows ? all : all.slice(0, maxRows - 1);
  const tables = LAYOUTS.map((layout) => tableOf(shown, columnsOf(layout), style));
  const hidden = all.length - shown.length;
  return [
    ...(tables.find((table) => fitsWidth(table, columns)) ?? tables.at(-1) ?? []),
    ...(hidden > 0 ? [style('dim', `and ${hidden} more`)] : []),
  ];
}

function columnsOf({ name, bar, hasMemory }: (typeof LAYOUTS)[number]): readonly (ItemColumn<Row> | false)[] {
  return [
    GUEST,
    name > 0 && nameColumn(name),
    MIGRATION,
    hasMemory && { title: 'MEMORY', align: 'right', cell: ({ memory = '' }) => memory },
    { title: 'STATE', cell: ({ renderState }) => renderState(bar) },
    { title: 'TIME', align: 'right', cell: ({ time }) => time },
  ];
}

export function outcomeOf({ outcome }: HistoryEntry, style: Style): string {
  return style(outcome === 'Succeeded' ? 'green' : 'red', outcome);
}

function progressOf(entry: MigrationEntry, width: number, style: Style): string {
  const { state, progress, notConverging } = entry;
  if (notConverging) return style('red', describeNotConverging(entry));
  const fraction = Number.parseInt(progress ?? '', 10) / 100;
  if (state !== 'Running' || Number.isNaN(fraction)) return style('yellow', state);
  const text = `${progress}`.padStart(4);
  return width === 0 ? text : `${style('yellow', bar(fraction, width))} ${text}`;
}
