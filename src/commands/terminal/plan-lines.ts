import type { PlannedMigration } from '../../balancing/model/plan.ts';
import { abbreviateList, present } from '../../lib/text/listing.ts';
import { wasRunning } from '../../migrations/record/migration-record.ts';
import type { MigrationView } from '../../presentation/cluster-view.ts';
import { viewPlanned } from '../../presentation/guest-migrations.ts';
import type { CommandIo } from '../command.ts';
import { GUEST, MIGRATION, NAME, nameColumn } from './guest-columns.ts';
import type { Style } from './style.ts';
import { type ItemColumn, printable, tableOf, widest, wrapText } from './table.ts';

export interface TableView {
  /** The width that the table should fit. */
  readonly columns: number;
  readonly style: Style;
  /** Whether to add the numbers behind each reason. */
  readonly isVerbose: boolean;
}

export function tableViewOf(io: Pick<CommandIo, 'screenSize' | 'isVerbose'>, style: Style): TableView {
  return { columns: io.screenSize().columns, style, isVerbose: io.isVerbose };
}

/** A migration as a table needs it, whether it is planned, running or finished. */
type Listed = Omit<MigrationView, 'state'>;

/** The columns that a table has besides the guest, its name and its nodes. */
interface OwnColumns<T> {
  readonly before?: readonly ItemColumn<T>[];
  /** An optional column is left out if the table would be too wide, the first one first. */
  readonly after: readonly ((ItemColumn<T> & { readonly isOptional?: true }) | false)[];
}

interface OwnSentences<T> {
  /** Whether the rows have a state or an outcome, for whose cause a bare reason would be taken. */
  readonly hasStarted: boolean;
  /** Returns a sentence to add to the reason. */
  readonly remark: (item: T) => string | undefined;
  /** Returns a sentence that gets its own line under the row. */
  readonly footnote?: (item: T) => string | undefined;
}

export const MEMORY = {
  title: 'MEMORY',
  align: 'right',
  isOptional: true,
  cell: ({ memory = '' }: Listed) => memory,
} as const;

/** The limits on names, longest first. Names shrink to the second before a column is left out. */
const NAME_WIDTHS = [20, 12, 8] as const;
/** A narrower column would break most reasons, so they go under their rows instead. */
const MIN_REASON_WIDTH = 20;
const INDENT = '    ';

/** Formats the migrations of a plan with their reasons, and with their states once any has started. */
export function planLines(migrations: readonly MigrationView[], view: TableView): readonly string[] {
  const hasStarted = migrations.some(({ state }) => state !== 'Waiting');
  return explainedLines(migrations, view, {
    hasStarted,
    after: [MEMORY, hasStarted && { title: 'STATE', cell: ({ state }) => state }],
    remark: ({ type, memory, state }) =>
      type === 'lxc' && state === 'Waiting' && wasRunning({ memory }) ? 'The container restarts.' : undefined,
  });
}

/** Formats the migrations of a plan that was just made, if it has any. */
export function plannedLines(migrations: readonly PlannedMigration[], view: TableView): readonly string[] {
  return migrations.length === 0 ? [] : planLines(viewPlanned(migrations), view);
}

/** Formats migrations, each with a short reason. An error, and the details of a verbose view, follow under the row. */
export function explainedLines<T extends Listed>(
  items: readonly T[],
  { columns, style, isVerbose }: TableView,
  { remark, footnote, hasStarted, ...own }: OwnColumns<T> & OwnSentences<T>,
): readonly string[] {
  const fitted = fittedColumns(items, own, columns);
  const reasonOf = (item: T) =>
    printable(
      present([
        item.isForecast && 'Expected in a later plan.',
        item.purpose ?? item.reason,
        companionsOf(item),
        remark(item),
      ]).join(' '),
    );
  const labelled = (item: T) =>
    hasStarted && (item.purpose ?? item.reason) && !item.isForecast
      ? `Why it was planned: ${reasonOf(item)}`
      : reasonOf(item);
  const under = (texts: readonly (string | false | undefined)[]) =>
    present(texts)
      .filter((text) => text !== '')
      .flatMap((text) => wrapText(printable(text), columns - 1, INDENT))
      .map((line) => style('dim', line));
  const details = (item: T) => [
    isVerbose && item.purpose !== undefined && item.reason,
    item.error,
    footnote?.(item),
  ];
  const start = widest(tableOf(items, fitted)) + 2;
  const room = columns - 1 - start;
  if (room < MIN_REASON_WIDTH || items.every((item) => reasonOf(item) === ''))
    return tableOf(items, fitted, style, (item) => under([labelled(item), ...details(item)]));
  const wrapped = (item: T) => wrapText(reasonOf(item), room);
  const reason = { title: hasStarted ? 'WHY PLANNED' : 'REASON', cell: (item: T) => wrapped(item)[0] ?? '' };
  return tableOf(items, [...fitted, reason], style, (item) => [
    ...wrapped(item)
      .slice(1)
      .map((line) => ' '.repeat(start) + line),
    ...under(details(item)),
  ]);
}

function companionsOf({ companions = [] }: Listed): string | undefined {
  const named = companions.map((guest) => `${GUEST.cell(guest)} ${NAME.cell(guest)}`);
  return named.length === 0 ? undefined : `An HA rule adds ${abbreviateList(named)} to this migration.`;
}

/**
 * Returns the fullest set of columns that is narrower than `width`, or else the narrowest one. Node names are never
 * shortened, because they often differ in a single character.
 */
export function fittedColumns<T extends Listed>(
  items: readonly T[],
  { before = [], after }: OwnColumns<T>,
  width: number,
): readonly ItemColumn<T>[] {
  const all = after.filter((column) => column !== false);
  const optional = all.filter(({ isOptional }) => isOptional);
  const layout = (nameWidth: number, omitted: number): readonly ItemColumn<T>[] => [
    ...before,
    GUEST,
    ...(nameWidth > 0 ? [nameColumn(nameWidth)] : []),
    MIGRATION,
    ...all.filter((column) => !optional.slice(0, omitted).includes(column)),
  ];
  const [long, short, shortest] = NAME_WIDTHS;
  const layouts = [
    layout(long, 0),
    layout(short, 0),
    ...optional.map((_, index) => layout(short, index + 1)),
    layout(shortest, optional.length),
  ];
  return layouts.find((each) => widest(tableOf(items, each)) < width) ?? layout(0, optional.length);
}
