import type { NodeMaintenanceStatus } from '../api/generated/node-maintenance.ts';
import type { StatusUpdate } from '../api/status-store.ts';
import { objectKey } from '../kubernetes/client/kubernetes-object.ts';
import type { EventRecorder } from '../kubernetes/events/event-recorder.ts';
import type { ReconcileContext } from '../kubernetes/runtime/controller.ts';
import { formatTime } from '../lib/timestamp.ts';
import { restoreRemovedEntries } from '../migrations/record/migration-record.ts';
import { NODE_MAINTENANCES, type StoredMaintenance } from '../resources/kinds.ts';
import { createStatusRecord, recordOf } from '../resources/status-record.ts';
import { withSuspension } from '../resources/suspension-status.ts';
import { checkpointOf, isStalledDeletion } from './state/checkpoint.ts';
import { recoverHold } from './state/hold.ts';
import { createMaintenanceAnnouncer } from './state/maintenance-announcer.ts';
import type { BaseMaintenanceContext, MaintenanceServices } from './state/maintenance-context.ts';

/** Returns the context of an object. Its record restores what a user removed, and checkpoints each write. */
export function objectContext(
  object: StoredMaintenance,
  services: MaintenanceServices,
  context: ReconcileContext,
): BaseMaintenanceContext {
  const { clock, graceSignal, maintenanceMemories, checkpoints } = services;
  const key = objectKey(object);
  const memory = maintenanceMemories.of(key);
  const record = createStatusRecord(services, context, {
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
  const { logger, signal } = context;
  const announce = createMaintenanceAnnouncer(object, services.events, logger);
  return { ...services, memory, record, announce, logger, signal };
}

/** Discards Events, which are useless for a deleted object. */
const SILENT: EventRecorder = { record: () => undefined, stop: async () => undefined };

/**
 * Returns a context whose status record is in memory only. Its object is marked as deleted, like one that a
 * finalizer keeps.
 */
export function orphanContext(
  last: StoredMaintenance,
  services: MaintenanceServices,
  { signal, logger }: Pick<ReconcileContext, 'signal' | 'logger'>,
  onStored?: (orphan: StoredMaintenance) => Promise<void>,
): BaseMaintenanceContext {
  const { clock, maintenanceMemories } = services;
  const memory = maintenanceMemories.of(objectKey(last));
  const metadata = { deletionTimestamp: formatTime(clock.now()), ...last.metadata };
  const statusStore = {
    object: { ...last, metadata },
    store: change,
    storeWithRetry: change,
    setFinalizer: async () => undefined,
  };
  async function change(update: StatusUpdate<NodeMaintenanceStatus>): Promise<void> {
    statusStore.object = { ...statusStore.object, status: update(statusStore.object.status ?? {}) };
    memory.last = statusStore.object;
    await onStored?.(statusStore.object);
  }
  const record = recordOf(statusStore, clock);
  const announce = createMaintenanceAnnouncer(last, SILENT, logger);
  return { ...services, memory, record, announce, logger, signal };
}
