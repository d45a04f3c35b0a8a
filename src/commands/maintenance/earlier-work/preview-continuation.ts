import { rebootsNodes } from '../../../api/maintenance-actions.ts';
import { viewPreview } from '../../../presentation/view-preview.ts';
import type { StoredMaintenance } from '../../../resources/kinds.ts';
import { previewLines } from '../../terminal/preview-lines.ts';
import { styleFor } from '../../terminal/style.ts';
import { noteLines } from '../../terminal/table.ts';
import type { MaintenanceSession } from '../maintenance-backend.ts';
import { describeRound, nodesLeft } from './long-pause.ts';

/** Returns the paragraphs of a dry run whose command would continue an earlier command's maintenance. */
export async function previewContinuation(
  { io, backend }: MaintenanceSession,
  maintenance: StoredMaintenance,
): Promise<readonly (readonly string[])[]> {
  const { metadata, spec, status } = maintenance;
  const left = status?.nodes ? nodesLeft(maintenance) : spec.nodes;
  const preview = left.length > 0 ? await backend.previewRest(maintenance, left) : undefined;
  return [
    noteLines([
      `Without --dry-run, this command continues the maintenance ${metadata.name} with that maintenance's settings, and does not ask again.`,
      ...(rebootsNodes(spec.action) ? describeRound(maintenance) : []),
    ]),
    preview ? previewLines(viewPreview(preview, spec), styleFor(io)) : [],
  ];
}
