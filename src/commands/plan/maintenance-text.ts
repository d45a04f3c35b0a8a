import { countOf, present } from '../../lib/text/listing.ts';
import type { TableView } from '../terminal/plan-lines.ts';
import { noteLines, printable, wrapWithPrefix } from '../terminal/table.ts';
import { type DrainPreview, drainsIn, type MaintenancePreview } from './maintenance-preview.ts';
import { migrationLines } from './plan-table.ts';

/** Says what became of a NodeMaintenance in the input. */
export function describeMaintenance(preview: MaintenancePreview): string {
  const subject = `NodeMaintenance '${preview.name}'`;
  if (preview.kind === 'LeftOut') return `${subject} is left out. ${preview.message}`;
  const { node, migrations, staying, hasWindows } = preview;
  return present([
    `${subject} drains ${node} with ${countOf(migrations.length, 'migration')}${hasWindows ? ' in its windows' : ''}.`,
    staying.length > 0 && `It cannot finish: ${countOf(staying.length, 'guest')} cannot leave.`,
  ]).join(' ');
}

/** Describes every maintenance, and what the preview of drains leaves open. */
export function maintenanceNotes(maintenances: readonly MaintenancePreview[]): readonly string[] {
  const { length } = drainsIn(maintenances);
  return present([
    ...maintenances.map(describeMaintenance),
    length > 0 &&
      "A drain runs in any mode of the policy, after checks of quorum, Ceph and HA that are not made here. The policy's plan omits the drained node and its guests, and is made again after the drain.",
    length > 1 && 'Only one node is drained at a time. Each drain is shown as if it were the first.',
  ]);
}

/** Lists each drain's migrations, and the guests that cannot leave. */
export function drainLines(maintenances: readonly MaintenancePreview[], view: TableView): readonly string[] {
  return drainsIn(maintenances)
    .filter(({ migrations, staying }) => migrations.length + staying.length > 0)
    .flatMap((drain, index) => [...(index > 0 ? [''] : []), ...linesOf(drain, view)]);
}

function linesOf({ node, migrations, staying }: DrainPreview, view: TableView): readonly string[] {
  return [
    ...noteLines([`The drain of ${node}:`]),
    ...staying.flatMap(({ vmid, name, reason }) =>
      wrapWithPrefix('  ', printable(`${vmid} ${printable(name, 40)} cannot leave: ${reason}`)),
    ),
    ...(migrations.length > 0 ? migrationLines(migrations, view) : []),
  ];
}
