import type { MaintainedNode } from '../api/generated/node-maintenance.ts';
import { RETRY_NODES } from '../api/resource.ts';
import { formatTime } from '../lib/timestamp.ts';
import { requestAnnotation } from '../resources/request-annotation.ts';
import { withoutCordons } from './drain/release-hold.ts';
import { bootedOldKernel } from './state/candidates.ts';
import type { MaintenanceContext } from './state/maintenance-context.ts';
import { activeNode, awaitsGuests, inState, withNode } from './state/node-entries.ts';

/** Retries the failed node if a user has set the retry annotation. */
export async function retryIfRequested({ record, clock }: MaintenanceContext): Promise<void> {
  const lastHandledRetry = requestAnnotation(record.object.metadata, RETRY_NODES);
  if (lastHandledRetry === undefined || lastHandledRetry === record.status.lastHandledRetry) return;
  const now = clock.now();
  await record.store((status) => {
    const failed = status.nodes?.find(({ state }) => state === 'Failed');
    const handled = {
      // Forget the recorded cordons if no node is in progress. By requesting a retry, the user confirms that
      // any Kubernetes Nodes that the operator cannot reach were uncordoned manually.
      ...(activeNode(status) || status.reboot ? status : withoutCordons(status)),
      lastHandledRetry,
      failingTargets: [],
      ...(status.nodes && { nodes: status.nodes.map(withoutKernels) }),
    };
    if (!failed) return handled;
    if (status.reboot?.node !== failed.name) return withNode(handled, inState(failed, 'Waiting', now));
    if (awaitsGuests(status, failed)) return withNode(handled, { ...failed, reason: 'NodeFailed' });
    // Resume tracking the existing reboot, because the node may have come back long ago. Another reboot
    // request is sent only if the first request never arrived.
    const followed = inState({ ...failed, rebootTime: formatTime(now) }, 'Rebooting', now);
    const { startTime: _, ...reboot } = status.reboot;
    return withNode({ ...handled, reboot: { ...reboot, requests: 1 } }, followed);
  });
}

/** Forgets that the node did not boot its new kernel, so that the reboot is tried again. */
function withoutKernels(node: MaintainedNode): MaintainedNode {
  if (!bootedOldKernel(node)) return node;
  const { kernelBefore: _, kernelAfter: __, kernelInstalled: ___, message: ____, ...rest } = node;
  return rest;
}
