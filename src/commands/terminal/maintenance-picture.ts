import { vmidAndName } from '../../balancing/model/guest-name.ts';
import { formatDuration } from '../../lib/duration.ts';
import { abbreviateList, present } from '../../lib/text/listing.ts';
import { describeProgress } from '../../migrations/record/downtime.ts';
import type { MaintainedNodeView } from '../../presentation/cluster-view.ts';
import { withLocalTimes } from '../../presentation/relative-time.ts';
import { viewMaintenance } from '../../presentation/view-maintenance.ts';
import type { StoredMaintenance } from '../../resources/kinds.ts';
import type { View } from './live-screen.ts';
import { printable, wrapText } from './table.ts';

const MAX_DOWN_GUESTS = 24;
/** The rows that the lines other than the nodes' usually need. */
const OTHER_ROWS = 10;

/** Draws a maintenance: its position, each node's stage, the guests on their way, and those that are down. */
export function maintenancePicture(maintenance: StoredMaintenance, view: View): readonly string[] {
  const { columns, rows, style } = view;
  const { name, position, nodes, down = [] } = viewMaintenance(maintenance);
  const wrap = (text: string) => wrapText(printable(text), columns - 1, '  ');
  const moving = (maintenance.status?.migrations ?? []).map((entry) =>
    present([`${vmidAndName(entry)} → ${entry.target}`, describeProgress(entry)]).join(', '),
  );
  const shown = nearestNodes(nodes, Math.max(3, rows - OTHER_ROWS));
  const width = Math.max(0, ...shown.map((node) => node.name.length));
  return [
    style('bold', printable(present([`Maintenance ${name}`, position]).join(': '))),
    // What is down precedes the nodes, because a short terminal cuts the last lines.
    ...(down.length === 0 ? [] : wrap(`Down now: ${abbreviateList(down, MAX_DOWN_GUESTS)}.`)).map((line) =>
      style('red', line),
    ),
    ...shown.map((node) => nodeLine(node, width, view)),
    ...(shown.length < nodes.length ? [style('dim', `  and ${nodes.length - shown.length} more nodes`)] : []),
    ...(moving.length === 0 ? [] : wrap(`On their way: ${abbreviateList(moving, 4, '; ')}.`)),
  ];
}

/** Returns as many nodes as fit, around the one whose turn it is. */
function nearestNodes(nodes: readonly MaintainedNodeView[], count: number): readonly MaintainedNodeView[] {
  const active = nodes.findIndex(({ isActive, isFailed }) => isActive || isFailed);
  const start = Math.max(0, Math.min(active - 1, nodes.length - count));
  return nodes.slice(start, start + count);
}

function nodeLine(node: MaintainedNodeView, width: number, { style, now, columns }: View): string {
  const { name, state, done, stages, isActive, isFailed, since, kernels } = node;
  const bar = Array.from({ length: stages }, (_, stage) =>
    stage < done ? '●' : stage === done && isActive ? '◐' : '○',
  );
  const elapsed = isActive && since !== undefined && formatDuration(now - Date.parse(since));
  const text = present([withLocalTimes(state, { now }), elapsed, done === stages && kernels]).join(', ');
  const line = `  ${printable(name).padEnd(width)}  ${bar.join('').padEnd(4)} ${printable(text, Math.max(10, columns - width - 10))}`;
  if (isFailed) return style('red', line);
  return isActive ? style('cyan', line) : line;
}
