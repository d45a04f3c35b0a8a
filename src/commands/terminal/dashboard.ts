import { findCondition } from '../../api/condition-updates.ts';
import type { BalancePolicyStatus, HistoryEntry, NodeEntry } from '../../api/generated/balance-policy.ts';
import { formatDuration } from '../../lib/duration.ts';
import { describeNotConverging } from '../../migrations/record/downtime.ts';
import type { MigrationView } from '../../presentation/cluster-view.ts';
import type { CurrentNode } from '../../presentation/current-nodes.ts';
import { durationOf } from '../../presentation/relative-time.ts';
import { waitingMigrations } from '../../presentation/view-migrations.ts';
import { GUEST, MIGRATION, NAME, outcomeOf } from './guest-columns.ts';
import type { View } from './live-screen.ts';
import { fittedColumns, MEMORY } from './plan-lines.ts';
import { ROLE_FORMATS, type Style } from './style.ts';
import { type ItemColumn, printable, tableOf, widest, wrapText } from './table.ts';

const EIGHTHS = ['', '▏', '▎', '▍', '▌', '▋', '▊', '▉'] as const;
const MIN_BAR_WIDTH = 8;
const MAX_BAR_WIDTH = 60;
const PROGRESS_BAR_WIDTH = 16;
/**
 * The minimum width of the ROLE column. `Neutral` is longer than `Source` and `Target`, so without this
 * minimum the load bars would shrink when a node's role changes to `Neutral`.
 */
const MIN_ROLE_WIDTH = 'Neutral'.length;
/** Node names up to this length are never shortened. */
const MIN_NAME_WIDTH = 20;

/** A policy's latest status, with the values that its earlier ones add. */
export interface Observation {
  readonly status: BalancePolicyStatus;
  /** The imbalance at each evaluation, oldest first, such as `61.5%`. */
  readonly imbalances: readonly string[];
  /** The highest weight of a node so far, and at least 1. It sets the scale of the load bars. */
  readonly maxWeight: number;
  /** The start time of each in-flight migration, by ID. */
  readonly startTimes: ReadonlyMap<string, number>;
}

/**
 * Adds a policy's new status to the previous observation.
 * @param now This machine's time in milliseconds since the epoch. It is used as the start time of each new
 *   migration, because the Proxmox clock may be skewed. Only the first observation takes start times from the
 *   status.
 */
export function observe(
  before: Observation | undefined,
  status: BalancePolicyStatus,
  now: number,
): Observation {
  const { migrations = [], nodes = [] } = status;
  const evaluated = status.lastEvaluationTime !== before?.status.lastEvaluationTime;
  const value = evaluated ? status.imbalance?.value : undefined;
  const imbalances = before?.imbalances ?? [];
  const started = migrations.map(({ id, startTime, intentTime }) => {
    const known = before ? now : Math.min(now, Date.parse(startTime ?? intentTime));
    return [id, before?.startTimes.get(id) ?? known] as const;
  });
  return {
    status,
    imbalances: value === undefined ? imbalances : [...imbalances, value],
    maxWeight: Math.max(before?.maxWeight ?? 1, ...nodes.map(({ weight = 0 }) => weight)),
    startTimes: new Map(started),
  };
}

interface DashboardOptions {
  readonly nodes?: readonly CurrentNode[];
  /** Whether to show the message of `Balanced`. It repeats that of `Ready`, so a screen needs only one of them. */
  readonly explainsBalance?: boolean;
}

/**
 * Renders the node loads and migrations from a policy's status. With short names, the output is 76 columns
 * wide. It needs one row per node and nine more rows.
 */
export function dashboard(
  observation: Observation,
  view: View,
  { nodes = observation.status.nodes ?? [], explainsBalance = true }: DashboardOptions = {},
): readonly string[] {
  const { status } = observation;
  const imbalance = imbalanceLines(observation, view, explainsBalance);
  const above = [...nodeTable(observation, nodes, view), '', ...imbalance];
  const showsPlan = ['Migrating', 'AwaitingApproval', 'OutsideWindow'].includes(status.activity ?? '');
  const waiting = showsPlan ? waitingMigrations(status) : [];
  return [...above, ...migrationTable(observation, waiting, { ...view, rows: view.rows - above.length })];
}

/** Renders each node's load at the last evaluation. */
export function nodeTable(
  { status: { imbalance }, maxWeight }: Observation,
  nodes: readonly CurrentNode[],
  { columns, style }: View,
): readonly string[] {
  const barOf = (load: number, width: number) =>
    imbalance?.mean === undefined
      ? bar(load, width)
      : markedBar(load, Number(imbalance.mean) / maxWeight, width);
  // Only strategy Cslb gives each node a weight, which is a combined CPU and memory load score.
  const hasWeights = nodes.some(({ weight }) => weight !== undefined);
  const formatOf = (role: NodeEntry['role']) => ROLE_FORMATS[role] ?? 'cyan';
  const loadOf = ({ role, weight = 0, cpu, memory }: CurrentNode) => {
    if (role === 'Overloaded') return 1;
    return hasWeights ? weight / maxWeight : Math.max(fractionOf(cpu), fractionOf(memory));
  };
  const table = (width: number, nameWidth: number) => {
    const all: readonly (ItemColumn<CurrentNode> | false)[] = [
      { title: 'NODE', cell: ({ name }) => shortenName(printable(name), nameWidth) },
      { title: 'ROLE', cell: ({ role }) => style(formatOf(role), role.padEnd(MIN_ROLE_WIDTH)) },
      { title: 'LOAD', cell: (node) => style(formatOf(node.role), barOf(loadOf(node), width)) },
      hasWeights && { title: 'SCORE', align: 'right', cell: ({ weight }) => String(weight ?? '-') },
      { title: 'CPU', align: 'right', cell: ({ cpu, presentCpu }) => withCurrent(cpu, presentCpu) },
      { title: 'MEMORY', align: 'right', cell: (node) => withCurrent(node.memory, node.presentMemory) },
      {
        title: 'GUESTS',
        align: 'right',
        cell: ({ role, guests }) => (role === 'Offline' || role === 'Unknown' ? '-' : String(guests ?? '-')),
      },
    ];
    return tableOf(nodes, all, style);
  };
  const spareColumns = (nameWidth: number) =>
    Math.max(0, columns - 1 - widest(table(MIN_BAR_WIDTH, nameWidth)));
  const nameWidth = MIN_NAME_WIDTH + spareColumns(MIN_NAME_WIDTH);
  return table(Math.min(MAX_BAR_WIDTH, MIN_BAR_WIDTH + spareColumns(nameWidth)), nameWidth);
}

/** Shortens a name in the middle, because node names often differ only at the end. */
function shortenName(name: string, width: number): string {
  if (name.length <= width) return name;
  const tailLength = Math.floor(width / 2);
  return `${name.slice(0, width - tailLength - 1)}…${name.slice(-tailLength)}`;
}

/** Returns `34.5%`, or `34.5% (now 60.2%)` if the average differs from the current value. */
function withCurrent(compared = '-', present?: string): string {
  return present === undefined ? compared : `${compared} (now ${present})`;
}

/** Parses `34.5%` into 0.345. */
function fractionOf(percentage = '0%'): number {
  return Number.parseFloat(percentage) / 100;
}

function imbalanceLines(
  { status, imbalances }: Observation,
  { columns, style }: View,
  explainsBalance: boolean,
): readonly string[] {
  const { conditions, imbalance } = status;
  const balanced = findCondition(conditions, 'Balanced');
  const trend = imbalances.length === 0 ? 'not known yet' : imbalances.slice(-6).join(' → ');
  const tolerance = imbalance === undefined ? '' : `, tolerance ${imbalance.tolerance}`;
  const state = balanced?.status ?? 'Unknown';
  const imbalanceLine = `Imbalance  ${style('bold', trend)}${tolerance}`;
  const stateLine = `Balanced   ${style(state === 'True' ? 'green' : 'yellow', state)}`;
  if (!explainsBalance) return [imbalanceLine, stateLine, ''];
  const label = `Balanced   ${state}  `;
  const indent = ' '.repeat(label.length);
  const messageLines = wrapText(printable(balanced?.message ?? ''), columns - 1, indent);
  const [first = '', ...more] = messageLines.map((line) => line.trim());
  const second = printable(more.join(' '), Math.max(1, columns - 1 - indent.length));
  return [
    imbalanceLine,
    `${stateLine}  ${style('dim', first)}`,
    // This line exists even when it is empty, so that the lines below it do not jump.
    second === '' ? '' : indent + style('dim', second),
  ];
}

/**
 * Renders the progress of as many migrations as fit: in flight first, then waiting, then finished. Returns no lines if
 * there are no migrations.
 */
export function migrationTable(
  { status, startTimes }: Observation,
  waiting: readonly MigrationView[],
  { columns, rows, now, style }: View,
): readonly string[] {
  const { migrations = [], history = [] } = status;
  const all = [
    ...migrations.map((entry) => ({
      ...entry,
      time: formatDuration(now - (startTimes.get(entry.id) ?? now)),
    })),
    ...waiting.map((migration) => ({ ...migration, time: '' })),
    ...history.map((entry) => ({ ...entry, time: durationOf(entry) })),
  ];
  if (all.length === 0) return [];
  const maxRows = Math.max(2, rows - 1);
  const shown = all.length <= maxRows ? all : all.slice(0, maxRows - 1);
  const progress = (barWidth: number) =>
    [
      MEMORY,
      { title: 'STATE', cell: (entry: MigrationView | HistoryEntry) => stateOf(entry, barWidth, style) },
      { title: 'TIME', align: 'right', cell: ({ time }: { readonly time: string }) => time },
    ] as const;
  const fullest = [GUEST, NAME, MIGRATION, ...progress(PROGRESS_BAR_WIDTH)];
  const candidates = [fullest, fittedColumns(shown, { after: progress(MIN_BAR_WIDTH) }, columns)];
  const fitted =
    candidates.find((each) => widest(tableOf(shown, each)) < columns) ??
    fittedColumns(shown, { after: progress(0) }, columns);
  const hidden = all.length - shown.length;
  return [...tableOf(shown, fitted, style), ...(hidden > 0 ? [style('dim', `and ${hidden} more`)] : [])];
}

function stateOf(entry: MigrationView | HistoryEntry, barWidth: number, style: Style): string {
  if ('outcome' in entry) return outcomeOf(entry, style);
  const { state, progress, notConverging } = entry;
  if (state === 'Waiting') return style('dim', state);
  if (notConverging) return style('red', describeNotConverging(entry));
  const fraction = Number.parseInt(progress ?? '', 10) / 100;
  if (state === 'Overdue' || Number.isNaN(fraction)) return style('yellow', state);
  const text = `${progress}`.padStart(4);
  return barWidth === 0 ? text : `${style('yellow', bar(fraction, barWidth))} ${text}`;
}

/** Draws a bar that fills `fraction` (0 to 1) of `width` columns, to an eighth of a column, and pads it. */
function bar(fraction: number, width: number): string {
  const eighths = Math.round(Math.min(1, Math.max(0, fraction)) * width * 8);
  const text = '█'.repeat(Math.floor(eighths / 8)) + (EIGHTHS[eighths % 8] ?? '');
  return text.padEnd(width);
}

/** Draws a bar with a marker at the fraction `mark`, unless the bar covers that position. */
function markedBar(fraction: number, mark: number, width: number): string {
  const filled = bar(fraction, width);
  const place = Math.min(width - 1, Math.round(mark * width));
  return filled[place] === ' ' ? `${filled.slice(0, place)}╎${filled.slice(place + 1)}` : filled;
}
