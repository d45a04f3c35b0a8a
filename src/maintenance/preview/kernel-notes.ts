import { isDisposableDraft } from '../../api/draft.ts';
import type { MaintainedNode } from '../../api/generated/node-maintenance.ts';
import { rebootsNodes } from '../../api/maintenance-actions.ts';
import { toReading } from '../../proxmox/responses/reader.ts';
import type { MaintenanceContext } from '../state/maintenance-context.ts';
import type { PreviewSummary } from './summarize-preview.ts';

/**
 * Says in a command's preview which nodes have a new kernel. If that selects the nodes, any other waiting node blocks
 * the reboot: it waits only because a read has failed, and the command would take it for outdated.
 */
export async function readKernelNotes(
  { record: { object }, host, proxmox, signal }: MaintenanceContext,
  waiting: readonly MaintainedNode[],
): Promise<Pick<PreviewSummary, 'notes' | 'blockers'>> {
  const { action, onlyIf } = object.spec;
  const isForCommand = isDisposableDraft(object) || host.terms.program === 'cslb';
  const names = isForCommand && rebootsNodes(action) ? waiting.map(({ name }) => name) : [];
  const notesByNode = await Promise.all(
    names.map(async (node) => {
      const kernels = await toReading(proxmox.readKernels(node, signal));
      if (kernels.kind !== 'Read' || kernels.value.newest === kernels.value.running) return [];
      const { newest, running } = kernels.value;
      return [{ node, message: `${node} has a new kernel: ${newest} replaces ${running}.` }];
    }),
  );
  const unreadNodes = onlyIf === 'KernelOutdated' ? names.filter((_, at) => !notesByNode[at]?.length) : [];
  return {
    notes: notesByNode.flat(),
    blockers: unreadNodes.map((node) => ({
      remedy: 'ReadAgain',
      message: `Could not read whether ${node} has a new kernel: check \`pvesh get /nodes/${node}/apt/versions\`.`,
    })),
  };
}
