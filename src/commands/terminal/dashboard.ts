import { findCondition } from '../../api/condition-updates.ts';
import type { BalancePolicyStatus, NodeEntry } from '../../api/generated/balance-policy.ts';
import type { CurrentNode } from '../../presentation/current-nodes.ts';
import { waitingSteps } from '../../presentation/view-migrations.ts';
import { bar, markedBar } from './bar.ts';
import type { View } from './live-screen.ts';
import { migrationTable } from './migration-table.ts';
import type { Observation } from './observation.ts';
import { ROLE_FORMATS } from './style.ts';
import { type ItemColumn, printable, tableOf, visibleLength, wrapText } from './table.ts';

const MIN_BAR_WIDTH = 8;
/**
 * The minimum width of the ROLE column. `Neutral` is longer than `Source` and `Target`, so without this
 * minimum the load bars would shrink when a node's role changes to `Neutral`.
 */
const MIN_ROLE_WIDTH = 'Neutral'.length;
const MAX_BAR_WIDTH = 60;
/** Node names up to this length are never shortened. */
const MIN_NAME_WIDTH = 20;

/**
 * Renders the node loads and migrations from a policy's status. With short names, the output is 76 columns
 * wide. It needs one row per node and nine more rows.
 */
export function dashboard(
  observation: Observation,
  view: View,
  nodes: readonly CurrentNode[] = observation.policy.status?.nodes ?? [],
): readonly string[] {
  const { policy, imbalances, maxWeight } = observation;
  const status: BalancePolicyStatus = policy.status ?? {};
  const above = [
    ...nodeTable({ ...status, nodes }, maxWeight, view),
    '',
    ...imbalanceLines(status, imbalances, view),
  ];
  const waiting = status.activity === 'Migrating' ? waitingSteps(status) : [];
  return [...above, ...migrationTable(observation, waiting, { ...view, rows: view.rows - above.length })];
}

/** Renders each node's load at the last evaluation. */
export function nodeTable(
  {
    nodes = [],
    imbalance,
  }: Pick<BalancePolicyStatus, 'imbalance'> & { readonly nodes?: readonly CurrentNode[] },
  scaleMax: number,
  { columns, style }: Pick<View, 'columns' | 'style'>,
): readonly string[] {
  const barOf = (load: number, width: number) =>
    imbalance?.mean === undefined
      ? bar(load, width)
      : markedBar(load, Number(imbalance.mean) / scaleMax, width);
  // Only strategy Cslb gives each node a weight, which is a combined CPU and memory load score.
  const hasWeights = nodes.some(({ weight }) => weight !== undefined);
  const formatOf = (role: NodeEntry['role']) => ROLE_FORMATS[role] ?? 'cyan';
  const loadOf = ({ role, weight = 0, cpu, memory }: CurrentNode) => {
    if (role === 'Overloaded') return 1;
    return hasWeights ? weight / scaleMax : Math.max(fractionOf(cpu), fractionOf(memory));
  };
  const table = (width: number, nameWidth: number) => {
    const all: readonly (ItemColumn<CurrentNode> | false)[] = [
      { title: 'NODE', cell: ({ name }) => shortenName(printable(name), nameWidth) },
      { title: 'ROLE', cell: ({ role }) => style(formatOf(role), role.padEnd(MIN_ROLE_WIDTH)) },
      { title: 'LOAD', cell: (node) => style(formatOf(node.role), barOf(loadOf(node), width)) },
      hasWeights && { title: 'WEIGHT', align: 'right', cell: ({ weight }) => String(weight ?? '-') },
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
    Math.max(0, columns - 1 - Math.max(...table(MIN_BAR_WIDTH, nameWidth).map(visibleLength)));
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
  { conditions, imbalance }: BalancePolicyStatus,
  imbalances: readonly string[],
  { columns, style }: View,
): readonly string[] {
  const balanced = findCondition(conditions, 'Balanced');
  const trend = imbalances.length === 0 ? 'not known yet' : imbalances.slice(-6).join(' → ');
  const tolerance = imbalance === undefined ? '' : `, tolerated ${imbalance.tolerance}`;
  const state = balanced?.status ?? 'Unknown';
  const label = `Balanced   ${state}  `;
  const indent = ' '.repeat(label.length);
  const messageLines = wrapText(printable(balanced?.message ?? ''), columns - 1, indent);
  const [first = '', ...more] = messageLines.map((line) => line.trim());
  const second = printable(more.join(' '), Math.max(1, columns - 1 - indent.length));
  return [
    `Imbalance  ${style('bold', trend)}${tolerance}`,
    `Balanced   ${style(state === 'True' ? 'green' : 'yellow', state)}  ${style('dim', first)}`,
    // This line exists even when it is empty, so that the lines below it do not jump.
    second === '' ? '' : indent + style('dim', second),
  ];
}
