import type { ConsideredNode, NodeChoice } from '../../balancing/new-guest/choose-node.ts';
import { descending, sumBy } from '../../lib/collections.ts';
import { LOADS, NODE } from '../terminal/guest-columns.ts';
import type { Style } from '../terminal/style.ts';
import {
  type ItemColumn,
  paragraphs,
  printable,
  tableOf,
  wrapText,
  wrapWithPrefix,
} from '../terminal/table.ts';
import { type CapacityMigrations, describeLoads, formatMigrations } from './capacity-migrations.ts';

/**
 * Formats the result of `cslb place` for the terminal. The output fits in 80 columns unless names are too
 * long. The first line names the chosen nodes.
 * @param wanted The value of `--count`, or undefined if that option was not given.
 */
export function formatChoices(
  choices: readonly NodeChoice[],
  wanted: number | undefined,
  capacityMigrations: CapacityMigrations | undefined,
  notes: readonly string[],
  style: Style,
): string {
  const nodes = receivingNodes(choices);
  const { best, others = [] } = choices.at(-1) ?? {};
  const left = others.filter(({ name }) => best === undefined || nodes.every((node) => node.name !== name));
  const columns: readonly ItemColumn<(typeof nodes)[number]>[] = [
    NODE,
    { title: 'NEW', align: 'right', cell: ({ guests }) => String(guests) },
    ...LOADS,
  ];
  const isOne = wanted === undefined;
  return paragraphs([
    isOne ? [describeBestNode(best, style)] : wrapText(summarizePlacements(nodes, wanted, style)),
    isOne || nodes.length === 0 ? [] : tableOf(nodes, columns, style),
    left.length > 0 ? otherLines(left, style, isOne || best ? 'OTHERS' : 'NO MORE ON') : [],
    notes,
    capacityMigrations === undefined ? [] : formatMigrations(capacityMigrations, style),
  ]);
}

/** Returns the chosen nodes with their final loads, sorted by the number of new guests, highest first. */
export function receivingNodes(choices: readonly NodeChoice[]) {
  const chosen = Map.groupBy(
    choices.flatMap(({ best }) => best ?? []),
    ({ name }) => name,
  );
  return [...chosen.values()]
    .flatMap((loads) => loads.slice(-1).map((load) => ({ ...load, guests: loads.length })))
    .sort(descending(({ guests }) => guests));
}

function summarizePlacements(nodes: ReturnType<typeof receivingNodes>, wanted: number, style: Style): string {
  const placed = sumBy(nodes, ({ guests }) => guests);
  if (placed === 0) return style('red', 'No node can take any of the guests.');
  const places = nodes.map(({ name, guests }) => `${guests} on ${printable(name, 63)}`).join(', ');
  return placed === wanted
    ? `${style('green', 'Create')} ${places}.`
    : `${style('red', `Only ${placed} of ${wanted} guests have a place`)}: ${places}.`;
}

function describeBestNode(node: ConsideredNode | undefined, style: Style): string {
  if (node === undefined) return style('red', 'No node can take the guest.');
  return `${style('green', printable(node.name, 63))} is the best node. With the guest it uses ${describeLoads(node)}.`;
}

/**
 * Formats the table of the nodes that were not chosen. Each row shows the load that the node would have with
 * the new guest.
 */
function otherLines(others: NodeChoice['others'], style: Style, title: string): string[] {
  const [titles = '', ...rows] = tableOf(others, [{ ...NODE, title }, ...LOADS]);
  const lines = rows.flatMap((row, index) =>
    wrapWithPrefix(`${row}  `, printable(others[index]?.whyNot ?? '')),
  );
  return [style('bold', `${titles}  WHY NOT`), ...lines];
}
