import type { HistoryEntry } from '../../api/generated/balance-policy.ts';
import { formatDuration } from '../../lib/duration.ts';
import { describeNotConverging } from '../../migrations/record/downtime.ts';
import type { StepView } from '../../presentation/cluster-view.ts';
import { durationOf } from '../../presentation/relative-time.ts';
import { bar } from './bar.ts';
import { GUEST, MIGRATION, NAME } from './guest-columns.ts';
import type { View } from './live-screen.ts';
import type { StatusObservation } from './observation.ts';
import { fittedColumns, MEMORY, widthOf } from './plan-lines.ts';
import type { Style } from './style.ts';
import { tableOf } from './table.ts';

const LONG_BAR = 16;
const SHORT_BAR = 8;

/**
 * Renders the progress of as many migrations as fit: in flight first, then waiting, then finished. Returns no lines if
 * there are no migrations.
 */
export function migrationTable(
  { policy, startTimes }: StatusObservation,
  waiting: readonly StepView[],
  { columns, rows, now, style }: View,
): readonly string[] {
  const { migrations = [], history = [] } = policy.status ?? {};
  const all = [
    ...migrations.map((entry) => ({
      ...entry,
      time: formatDuration(now - (startTimes.get(entry.id) ?? now)),
    })),
    ...waiting.map((step) => ({ ...step, time: '' })),
    ...history.map((entry) => ({ ...entry, time: durationOf(entry) })),
  ];
  if (all.length === 0) return [];
  const maxRows = Math.max(2, rows - 1);
  const shown = all.length <= maxRows ? all : all.slice(0, maxRows - 1);
  const progress = (barWidth: number) =>
    [
      MEMORY,
      { title: 'STATE', cell: (entry: StepView | HistoryEntry) => stateOf(entry, barWidth, style) },
      { title: 'TIME', align: 'right', cell: ({ time }: { readonly time: string }) => time },
    ] as const;
  const fullest = [GUEST, NAME, MIGRATION, ...progress(LONG_BAR)];
  const candidates = [fullest, fittedColumns(shown, { after: progress(SHORT_BAR) }, columns)];
  const fitted =
    candidates.find((each) => widthOf(shown, each) < columns) ??
    fittedColumns(shown, { after: progress(0) }, columns);
  const hidden = all.length - shown.length;
  return [...tableOf(shown, fitted, style), ...(hidden > 0 ? [style('dim', `and ${hidden} more`)] : [])];
}

export function outcomeOf({ outcome }: HistoryEntry, style: Style): string {
  return style(outcome === 'Succeeded' ? 'green' : 'red', outcome);
}

function stateOf(entry: StepView | HistoryEntry, barWidth: number, style: Style): string {
  if ('outcome' in entry) return outcomeOf(entry, style);
  const { state, progress, notConverging } = entry;
  if (state === 'Waiting') return style('dim', state);
  if (notConverging) return style('red', describeNotConverging(entry));
  const fraction = Number.parseInt(progress ?? '', 10) / 100;
  if (state !== 'Running' || Number.isNaN(fraction)) return style('yellow', state);
  const text = `${progress}`.padStart(4);
  return barWidth === 0 ? text : `${style('yellow', bar(fraction, barWidth))} ${text}`;
}
