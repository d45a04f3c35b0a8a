import type { NodeMaintenanceStatus } from '../api/generated/node-maintenance.ts';
import type { StatusUpdate } from '../api/status-store.ts';
import { objectKey } from '../kubernetes/client/kubernetes-object.ts';
import type { EventRecorder } from '../kubernetes/events/event-recorder.ts';
import type { ReconcileContext, ReconcileResult } from '../kubernetes/runtime/controller.ts';
import { present } from '../lib/text/listing.ts';
import { formatTime } from '../lib/timestamp.ts';
import { clusterKeyOf } from '../resources/cluster-key.ts';
import type { StoredMaintenance } from '../resources/kinds.ts';
import { recordOf } from '../resources/status-record.ts';
import { cleanUp, describeLeftovers, requeueOf } from './clean-up.ts';
import { clusterOfReboot } from './reboot/orphaned-reboot.ts';
import { checkpointOf } from './state/checkpoint.ts';
import { needsCleanup } from './state/hold.ts';
import { createMaintenanceAnnouncer } from './state/maintenance-announcer.ts';
import type { BaseMaintenanceContext, MaintenanceServices } from './state/maintenance-context.ts';
import { MAX_FAILED_NODE_WAIT_MS, unfinishedReboot } from './state/node-entries.ts';
import { IMMEDIATE_REQUEUE_MS } from './state/poll-intervals.ts';

/**
 * Cleans up after an orphan: a NodeMaintenance that was deleted, or that the operator may no longer read.
 * Whatever is left is reported in its checkpoint (docs/development/decisions/maintenance-checkpoints.md).
 */

/** Discards Events, which are useless for a deleted object. */
const SILENT: EventRecorder = { record: () => undefined, stop: async () => undefined };

/** Takes the next step for an orphan. Returns undefined if nothing is left to do. */
export async function followOrphan(
  key: string,
  { signal, stopSignal, logger }: ReconcileContext,
  options: MaintenanceServices,
): Promise<ReconcileResult | undefined> {
  const { checkpoints, clock } = options;
  const memory = options.maintenanceMemories.of(key);
  const stored = checkpoints.get(key);
  const checkpoint = stored && !checkpoints.isDismissed(stored) ? stored : undefined;
  if (stored && !checkpoint && memory.last) {
    logger.info({}, 'A user has taken over the cleanup of a deleted maintenance');
    // Leave the guests to the user, but still try to release the lock and the cordons.
    const { hold } = memory.last.status ?? {};
    memory.last = { ...memory.last, status: { ...(hold && { hold }) } };
  }
  /** Updates the checkpoint. An orphan that has none is cleaned up without a report. */
  const save = async (orphan: StoredMaintenance | undefined, problem = checkpoint?.problem) => {
    const maintenance = checkpoint && orphan && checkpointOf(orphan);
    await checkpoints.save(key, maintenance && { maintenance, problem }, stopSignal);
  };
  await save(memory.last);
  if (!memory.last || !needsCleanup(memory.last.status)) return undefined;

  const context = orphanContext(memory.last, options, { signal, logger }, save);
  const step = await cleanUp(context, 'Orphaned');
  stopSignal.throwIfAborted();
  const { object } = context.record;
  if (step.kind === 'Finished' || !needsCleanup(object.status))
    return { kind: 'RequeueAfter', milliseconds: IMMEDIATE_REQUEUE_MS };
  const blocked = step.kind === 'Blocked' ? step : undefined;
  const isStalled = blocked?.why.stalled === true;
  // A report lasts until the cleanup is finished, so that retries do not make the alert flap.
  if (isStalled || checkpoint?.problem !== undefined) {
    const problem = present([
      `The NodeMaintenance '${key}' is deleted or unreadable, and its cleanup is not finished.`,
      blocked?.why.message ?? describeLeftovers(context),
      checkpoint && checkpoints.howToDismiss(object),
    ]).join(' ');
    if (memory.stalledSince === undefined)
      logger.warn({ detail: problem }, 'Could not clean up after a deleted maintenance');
    memory.stalledSince ??= clock.monotonic();
    await save(object, problem);
  }
  memory.hasGivenUp = hasGivenUp(context, isStalled);
  return memory.hasGivenUp && !checkpoint ? undefined : requeueOf(step);
}

/**
 * Whether the operator no longer needs the connection to the orphan's cluster. The credentials of a deleted
 * PveCluster must not be used indefinitely, so only guests that are down justify waiting, for up to a day.
 */
function hasGivenUp(
  { memory: { stalledSince }, record, clusters, clock }: BaseMaintenanceContext,
  isStalled: boolean,
): boolean {
  if (stalledSince === undefined) return false;
  if (!clusterOfReboot(record.object, clusters)) return true;
  if (clusters.cluster(clusterKeyOf(record.object))) return false;
  const isOverdue = clock.monotonic() - stalledSince > MAX_FAILED_NODE_WAIT_MS;
  return isOverdue || (isStalled && !unfinishedReboot(record.status, clock.now()));
}

/**
 * Returns a context whose status record is in memory only. Its object is marked as deleted, like one that a
 * finalizer keeps.
 */
export function orphanContext(
  last: StoredMaintenance,
  options: MaintenanceServices,
  { signal, logger }: Pick<ReconcileContext, 'signal' | 'logger'>,
  onStored?: (orphan: StoredMaintenance) => Promise<void>,
): BaseMaintenanceContext {
  const { clock, maintenanceMemories } = options;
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
  return { ...options, memory, record, announce, logger, signal };
}
