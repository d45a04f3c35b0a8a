import type { NodeMaintenanceStatus } from '../api/generated/node-maintenance.ts';
import { objectKey } from '../kubernetes/client/kubernetes-object.ts';
import type { ReconcileContext } from '../kubernetes/runtime/controller.ts';
import { restoreRemovedEntries } from '../migrations/record/migration-record.ts';
import { NODE_MAINTENANCES, type StoredMaintenance } from '../resources/kinds.ts';
import { createStatusRecord } from '../resources/status-record.ts';
import { withSuspension } from '../resources/suspension-status.ts';
import { checkpointOf, isStalledDeletion } from './state/checkpoint.ts';
import type { MaintenanceRecord, MaintenanceServices } from './state/maintenance-context.ts';
import { isRebooting, withNode } from './state/node-entries.ts';

/** Returns a record that restores what a user removed from the status, and checkpoints each write. */
export function createMaintenanceRecord(
  object: StoredMaintenance,
  { client, clock, random, graceSignal, maintenanceMemories, checkpoints }: MaintenanceServices,
  { logger, stopSignal }: ReconcileContext,
): MaintenanceRecord {
  const key = objectKey(object);
  const memory = maintenanceMemories.of(key);
  const { uid } = object.metadata;
  return createStatusRecord({
    ...{ client, clock, random, logger, signal: stopSignal, graceSignal },
    kind: NODE_MAINTENANCES,
    object,
    beforeWrite: (status, current) => withSuspension(status, current, clock.now()),
    memory: {
      restore: (status: NodeMaintenanceStatus) =>
        restoreRemovedEntries(
          withReboot(withRecordedCordons(status, memory.last), memory.last, uid),
          memory.last?.status?.migrations ?? [],
        ),
      remember(status: NodeMaintenanceStatus) {
        memory.last = { ...object, status };
      },
    },
    async onStored(stored) {
      const maintenance = isStalledDeletion(stored) ? undefined : checkpointOf(stored);
      await checkpoints.save(key, maintenance && { maintenance }, graceSignal);
    },
  });
}

/**
 * Copies an unfinished reboot from memory back into the status. This is needed if a user has removed the
 * status or recreated the object.
 */
function withReboot(
  status: NodeMaintenanceStatus,
  last: StoredMaintenance | undefined,
  uid: string,
): NodeMaintenanceStatus {
  const { nodes = [], reboot, lastHandledRetry } = last?.status ?? {};
  const node = nodes.find(({ name }) => name === reboot?.node);
  if (status.nodes !== undefined || !node || !reboot) return status;
  if (isRebooting(node)) return withNode({ ...status, node: node.name, reboot }, node);
  // Restore a failed node's entry too. A recreated object inherits it only if guests may still be down.
  if (node.state !== 'Failed' || (last?.metadata.uid !== uid && !reboot.guests?.length)) return status;
  // Restore `lastHandledRetry`, or an old retry annotation would look like a new retry request.
  const handled = lastHandledRetry === undefined ? {} : { lastHandledRetry };
  return withNode({ ...status, ...handled, reboot }, node);
}

/**
 * Copies the record of cordons in other Kubernetes clusters from memory back into an empty status, so that
 * they are still reported if the operator has lost its access to them.
 */
function withRecordedCordons(
  status: NodeMaintenanceStatus,
  last: StoredMaintenance | undefined,
): NodeMaintenanceStatus {
  const { hold } = last?.status ?? {};
  return status.nodes === undefined && hold?.cordoned ? { hold, ...status } : status;
}
