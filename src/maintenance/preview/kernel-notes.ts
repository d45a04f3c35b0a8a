import type { MaintainedNode } from '../../api/generated/node-maintenance.ts';
import { rebootsNodes } from '../../api/maintenance-actions.ts';
import { toReading } from '../../proxmox/responses/reader.ts';
import { type Candidates, isCommandDraft } from '../select/candidates.ts';
import type { MaintenanceContext } from '../state/maintenance-context.ts';
import type { PreviewSummary } from './summarize-preview.ts';

/** Returns why a draft skips nodes that have a newer kernel installed. No other node of a draft is done with a message. */
export function skippedKernelNotes(nodes: readonly MaintainedNode[]): PreviewSummary['notes'] {
  return nodes.flatMap(({ name, state, message }) =>
    state === 'Done' && message ? [{ node: name, message }] : [],
  );
}

/**
 * Says in a command's preview which nodes have a new kernel. If that selects the nodes, any other waiting node blocks
 * the reboot: it waits only because a read has failed, and the command would take it for outdated.
 */
export async function readKernelNotes(
  context: MaintenanceContext,
  { waiting, nodes }: Candidates,
): Promise<Pick<PreviewSummary, 'notes' | 'blockers'>> {
  const { record, proxmox, signal } = context;
  const { action, onlyIf } = record.object.spec;
  const names = isCommandDraft(context) && rebootsNodes(action) ? waiting.map(({ name }) => name) : [];
  const notesByNode = await Promise.all(
    names.map(async (node) => {
      const kernels = await toReading(proxmox.readKernels(node, signal));
      if (kernels.kind !== 'Read' || kernels.value.newest === kernels.value.running) return [];
      const { newest, running } = kernels.value;
      return [{ node, message: `${node} has a new kernel: ${newest} replaces ${running}.` }];
    }),
  );
  const unreadNodes = onlyIf === 'KernelOutdated' ? names.filter((_, at) => !notesByNode[at]?.length) : [];
  // A preview shows notes only beside a node that gets a turn.
  const skippedNotes = names
    .slice(0, 1)
    .flatMap((node) => skippedKernelNotes(nodes).map((note) => ({ ...note, node })));
  return {
    notes: [...notesByNode.flat(), ...skippedNotes],
    blockers: unreadNodes.map((node) => ({
      remedy: 'ReadAgain',
      message: `Could not read whether ${node} has a new kernel: check \`pvesh get /nodes/${node}/apt/versions\`.`,
    })),
  };
}
