import type { NodeMaintenanceStatus } from '../api/generated/node-maintenance.ts';
import { objectKey } from '../kubernetes/client/kubernetes-object.ts';
import type { ReconcileContext } from '../kubernetes/runtime/controller.ts';
import { restoreRemovedEntries } from '../migrations/record/migration-record.ts';
import { NODE_MAINTENANCES, type StoredMaintenance } from '../resources/kinds.ts';
import { createStatusRecord } from '../resources/status-record.ts';
import { withSuspension } from '../resources/suspension-status.ts';
import { checkpointOf, isStalledDeletion } from './state/checkpoint.ts';
import { recoverHold } from './state/hold.ts';
import type { MaintenanceRecord, MaintenanceServices } from './state/maintenance-context.ts';

/** Returns a record that restores what a user removed from the status, and checkpoints each write. */
export function createMaintenanceRecord(
  object: StoredMaintenance,
  services: MaintenanceServices,
  context: ReconcileContext,
): MaintenanceRecord {
  const { clock, graceSignal, maintenanceMemories, checkpoints } = services;
  const key = objectKey(object);
  const memory = maintenanceMemories.of(key);
  return createStatusRecord(services, context, {
    kind: NODE_MAINTENANCES,
    object,
    beforeWrite: (status, current) => withSuspension(status, current, clock.now()),
    memory: {
      restore: (status: NodeMaintenanceStatus) =>
        restoreRemovedEntries(
          recoverHold(
            { ...object, status },
            { remembered: memory.last, checkpoint: checkpoints.get(key)?.maintenance },
          ),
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
