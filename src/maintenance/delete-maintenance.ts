import { failedConditions } from '../api/condition-updates.ts';
import type { NodeMaintenanceStatus } from '../api/generated/node-maintenance.ts';
import { REBOOT } from '../api/resource.ts';
import { objectKey } from '../kubernetes/client/kubernetes-object.ts';
import type { ReconcileResult } from '../kubernetes/runtime/controller.ts';
import { present } from '../lib/text/listing.ts';
import { maintenancePeer, peerKeyOf } from '../physical-cluster/peers.ts';
import { clusterKeyOf } from '../resources/cluster-key.ts';
import { releaseKubernetesNodes } from './drain/kubernetes-drain.ts';
import { isReleaseOverdue, releaseHold } from './drain/release-hold.ts';
import { clusterOfReboot } from './reboot/orphaned-reboot.ts';
import { hasOpenReboot, needsCleanup } from './state/checkpoint.ts';
import type { BaseMaintenanceContext, MaintenanceServices } from './state/maintenance-context.ts';
import { activeNode, inState, isRebooting, withNode } from './state/node-entries.ts';
import { IMMEDIATE_REQUEUE_MS, REBOOT_POLL_MS, WAITING_POLL_MS } from './state/poll-intervals.ts';
import { howToStart } from './status/maintenance-conditions.ts';

/** Releases a deleted maintenance's reboot lock and Kubernetes cordons, and then removes its finalizer. */
export async function finishDeletion(context: BaseMaintenanceContext): Promise<ReconcileResult> {
  const { record, clock } = context;
  const { namespace, name, finalizers = [] } = record.object.metadata;
  context.clusterLocks.release(maintenancePeer(record.object).key);
  const releaseFailure = await releaseForDeletion(context);
  if (releaseFailure) {
    const { reason, stalled = false } = releaseFailure;
    const message = present([
      hasOpenReboot(record.status) && howToStart(record.status.reboot),
      releaseFailure.message,
      `To delete this object without that: \`kubectl patch -n ${namespace} nmaint ${name} --type merge -p '{"metadata":{"finalizers":null}}'\`.`,
    ]).join(' ');
    const conditions = failedConditions({ reason, message, stalled, event: false, level: 'warn' }, [
      'Complete',
    ]);
    // Clear `status.node`, so that BalancePolicies can migrate guests while the cleanup is pending.
    await record.storeConditions(conditions, ({ node: _, migrations: __, ...status }) => {
      const node = activeNode(status);
      return node && !isRebooting(node) ? withNode(status, inState(node, 'Waiting', clock.now())) : status;
    });
    return { kind: 'RequeueAfter', milliseconds: stalled ? WAITING_POLL_MS : REBOOT_POLL_MS };
  }
  // Another tool's finalizer may keep the object alive. Clear the status fields that block BalancePolicies.
  const isKept = finalizers.some((finalizer) => finalizer !== REBOOT);
  if (isKept) await record.store(withoutWork);
  await record.setFinalizer(REBOOT, false);
  if (!needsCleanup(record.status)) return forget(objectKey(record.object), context);
  // Once the object is gone, a reconcile finds an orphan, and cleans up or reports whatever is left.
  return { kind: 'RequeueAfter', milliseconds: isKept ? WAITING_POLL_MS : IMMEDIATE_REQUEUE_MS };
}

/** Removes the nodes and migrations in progress, except for a node whose guests may still be down. */
function withoutWork(status: NodeMaintenanceStatus): NodeMaintenanceStatus {
  const { node: _, nodes = [], migrations: __, ...rest } = status;
  return hasOpenReboot(status)
    ? { ...rest, nodes: nodes.filter(({ name }) => name === rest.reboot?.node) }
    : rest;
}

async function releaseForDeletion(context: BaseMaintenanceContext) {
  const { record, clusters, signal, logger } = context;
  const proxmox = clusterOfReboot(record.object, clusters)?.proxmox;
  const releaseFailure = await releaseHold(context, proxmox);
  if (!releaseFailure) return undefined;
  const key = clusterKeyOf(record.object);
  const isOtherCluster = !proxmox && clusters.directory.get(key)?.kind === 'Ready';
  const isGone = clusters.cluster(key) === undefined && (!proxmox || isReleaseOverdue(context));
  if (!isOtherCluster && !isGone) return releaseFailure;
  // The PveCluster is gone or points to another cluster, so the reboot lock can never be released. Give up on
  // the lock, or deleting a maintenance together with its PveCluster would hang.
  logger.warn({ detail: releaseFailure.message }, 'Could not release the lock of a deleted maintenance');
  return (await releaseKubernetesNodes(context, record.object, signal)) && releaseFailure;
}

/** Drops the in-memory state of a deleted maintenance. */
export function forget(
  key: string,
  { memories, clusterLocks, maintenanceMemories }: MaintenanceServices,
): ReconcileResult {
  const own = peerKeyOf('NodeMaintenance', key);
  memories.forget(own);
  clusterLocks.release(own);
  maintenanceMemories.forget(key);
  return { kind: 'Done' };
}
