import { needsPerson } from '../../api/remedies.ts';
import { countOf, present } from '../../lib/text/listing.ts';
import { viewPreview } from '../../presentation/view-preview.ts';
import { plannedLines, type TableView } from '../terminal/plan-lines.ts';
import { previewLines } from '../terminal/preview-lines.ts';
import { noteLines } from '../terminal/table.ts';
import { drainsIn, type MaintenancePreview } from './maintenance-preview.ts';

/** Says what became of a NodeMaintenance in the input. */
export function describeMaintenance(preview: MaintenancePreview): string {
  const subject = `NodeMaintenance '${preview.name}'`;
  if (preview.kind === 'LeftOut') return `${subject} is left out. ${preview.message}`;
  const { summary, spec } = preview;
  const work =
    preview.kind === 'Drain'
      ? `drains ${preview.node} with ${countOf(preview.migrations.length, 'migration')}`
      : `reboots up to ${countOf(summary.nodes.length, 'node')}`;
  const { size } = new Set(
    summary.guests.filter(({ outcome }) => outcome === 'Blocked').map(({ vmid }) => vmid),
  );
  const cause =
    size > 0 ? `${countOf(size, 'guest')} cannot leave.` : summary.blockers.find(needsPerson)?.message;
  const lacking = preview.kind === 'Reboot' ? preview.missingPrivileges : [];
  return present([
    `${subject} ${work}${spec.windows.length > 0 ? ' in its windows' : ''}.`,
    cannotFinish(preview) && `It cannot finish: ${cause}`,
    lacking.length > 0 && `Its token needs ${lacking.join(' and ')}, which these credentials lack.`,
  ]).join(' ');
}

export function cannotFinish(preview: MaintenancePreview): boolean {
  if (preview.kind === 'LeftOut') return !['OtherCluster', 'Suspended', 'Return'].includes(preview.reason);
  return (
    preview.summary.blockers.some(needsPerson) || (preview.kind === 'Drain' && preview.staying.length > 0)
  );
}

/** Describes every maintenance, and what their previews leave open. */
export function maintenanceNotes(maintenances: readonly MaintenancePreview[]): readonly string[] {
  const { length } = maintenances.filter(({ kind }) => kind !== 'LeftOut');
  return present([
    ...maintenances.map(describeMaintenance),
    length > 0 &&
      "A maintenance runs in any mode of the policy, after checks of Kubernetes nodes, tasks and Ceph's health that are not made here.",
    drainsIn(maintenances).length > 0 &&
      "The policy's plan omits a drained node and its guests, and is made again after the drain.",
    length > 1 && 'Only one node is worked on at a time. Each maintenance is shown as if it were the first.',
  ]);
}

/** Lists what each maintenance does to the guests and what blocks it, and the targets of a drain. */
export function maintenanceLines(
  maintenances: readonly MaintenancePreview[],
  view: TableView,
): readonly string[] {
  return maintenances
    .filter((each) => each.kind !== 'LeftOut')
    .flatMap((each) => [
      '',
      ...noteLines([`NodeMaintenance '${each.name}':`]),
      ...previewLines(viewPreview(each.summary, each.spec), view.style),
      ...(each.kind === 'Drain' && each.migrations.length > 0
        ? ['', ...plannedLines(each.migrations, view)]
        : []),
    ])
    .slice(1);
}
