import type { NodeMaintenanceStatus } from '../../api/generated/node-maintenance.ts';
import { objectKey } from '../../kubernetes/client/kubernetes-object.ts';
import type { EventRecorder } from '../../kubernetes/events/event-recorder.ts';
import type { ReconcileContext, ReconcileResult } from '../../kubernetes/runtime/controller.ts';
import { messageOf } from '../../lib/errors.ts';
import { present } from '../../lib/text/listing.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { clusterKeyOf } from '../../resources/cluster-key.ts';
import type { StoredMaintenance } from '../../resources/kinds.ts';
import { maintenancePeer } from '../physical-cluster/peers.ts';
import { recordOf, type StatusChangeOf } from '../status-record.ts';
import { unreachableCordons } from './drain/cordon-record.ts';
import { createMaintenanceContext } from './drain/maintenance-migrations.ts';
import { releaseHold, releaseLock } from './drain/release-hold.ts';
import { FAILED_POLL_MS, recoveryOf } from './reboot/failed-node.ts';
import { followReboot } from './reboot/follow-reboot.ts';
import { clusterOfReboot } from './reboot/orphaned-reboot.ts';
import { resumeReboot } from './reboot/restored-reboot.ts';
import { checkpointOf, hasOpenReboot, needsCleanup } from './state/checkpoint.ts';
import { createMaintenanceAnnouncer } from './state/maintenance-announcer.ts';
import {
  type BaseMaintenanceContext,
  type MaintenanceContext,
  type MaintenanceReconcilerOptions,
  timeoutOf,
} from './state/maintenance-context.ts';
import { MAX_FAILED_NODE_WAIT_MS, rebootingNode, unfinishedReboot } from './state/node-entries.ts';
import { IMMEDIATE_REQUEUE_MS, REBOOT_POLL_MS, WAITING_POLL_MS } from './state/poll-intervals.ts';
import { asSentence, howToStart } from './status/maintenance-conditions.ts';

/**
 * Cleans up after an orphan: a NodeMaintenance that was deleted, or that the operator may no longer read. The
 * operator tracks the reboot, restarts the guests, and releases the lock and the cordons. Whatever it cannot
 * do is reported in the orphan's checkpoint (docs/development/decisions/maintenance-checkpoints.md).
 */

interface Progress {
  readonly requeueMs: number;
  /** What a user has to clean up, with the commands. */
  readonly problem?: string | undefined;
  /** The error that ended the step. */
  readonly error?: unknown;
}

/** Discards Events, which are useless for a deleted object. */
const SILENT: EventRecorder = { record: () => undefined, stop: async () => undefined };

/** Takes the next step for an orphan. Returns undefined if nothing is left to do. */
export async function followOrphan(
  key: string,
  { signal, stopSignal, logger }: ReconcileContext,
  options: MaintenanceReconcilerOptions,
): Promise<ReconcileResult | undefined> {
  const { checkpoints, clock } = options;
  const memory = options.maintenanceMemories.of(key);
  const checkpoint = checkpoints.get(key);
  const isDismissed =
    checkpoint?.problem !== undefined && (await checkpoints.isDismissed(checkpoint, signal));
  if (isDismissed) memory.last = undefined;
  if (!memory.last || !needsCleanup(memory.last.status)) {
    await checkpoints.save(key, undefined, stopSignal);
    return undefined;
  }
  const isReported = checkpoint !== undefined;
  const context = orphanContext(memory.last, options, { signal, logger }, async (orphan) => {
    const maintenance = checkpointOf(orphan);
    const updated = maintenance && { maintenance, problem: checkpoint?.problem };
    if (isReported) await checkpoints.save(key, updated, stopSignal);
  });
  const { requeueMs, problem, error } = await attemptStep(context, checkpoint?.problem !== undefined);
  stopSignal.throwIfAborted();
  const maintenance = checkpointOf(context.record.object);
  if (!maintenance) return { kind: 'RequeueAfter', milliseconds: IMMEDIATE_REQUEUE_MS };

  const message =
    problem &&
    present([
      `The NodeMaintenance '${key}' was deleted, and the operator cannot clean up after it.`,
      problem,
      isReported && checkpoints.howToDismiss(maintenance),
    ]).join(' ');
  if (message !== undefined && message !== memory.announcedProblem)
    logger.warn({ detail: message }, 'Could not clean up after a deleted maintenance');
  memory.announcedProblem = message;
  memory.stalledSince = message === undefined ? undefined : (memory.stalledSince ?? clock.monotonic());
  memory.hasGivenUp = hasGivenUp(context);
  if (isReported) await checkpoints.save(key, { maintenance, problem: message }, stopSignal);
  else if (memory.hasGivenUp) return undefined;
  if (error !== undefined) return { kind: 'Retry', error, withinMs: requeueMs };
  return { kind: 'RequeueAfter', milliseconds: requeueMs };
}

/**
 * Whether the operator no longer needs the connection to the orphan's cluster. The credentials of a deleted
 * PveCluster must not be used indefinitely, so only guests that are down justify waiting, for up to a day.
 */
function hasGivenUp({ memory: { stalledSince }, record, clusters, clock }: BaseMaintenanceContext): boolean {
  if (stalledSince === undefined) return false;
  if (!clusterOfReboot(record.object, clusters)) return true;
  if (clusters.cluster(clusterKeyOf(record.object))) return false;
  const isOverdue = clock.monotonic() - stalledSince > MAX_FAILED_NODE_WAIT_MS;
  return isOverdue || !unfinishedReboot(record.status, clock.now());
}

/**
 * Takes one step. A missing connection or an error becomes a problem after `timeouts.reboot`.
 *
 * @param wasStalled Whether a problem is already reported. A failed step never ends that report.
 */
async function attemptStep(context: BaseMaintenanceContext, wasStalled: boolean): Promise<Progress> {
  const { record, memory, clusters, clock } = context;
  const { spec } = record.object;
  const failed = async (cause: string): Promise<Progress> => {
    memory.failingSince ??= clock.monotonic();
    const isOverdue = wasStalled || clock.monotonic() - memory.failingSince > timeoutOf(spec, 'reboot');
    if (!isOverdue) return { requeueMs: REBOOT_POLL_MS };
    return { requeueMs: WAITING_POLL_MS, problem: await describeLeftovers(context, cause) };
  };
  if (!unfinishedReboot(record.status, clock.now()))
    context.clusterLocks.release(maintenancePeer(record.object).key);
  const cluster = clusterOfReboot(record.object, clusters);
  if (!cluster) {
    const key = clusterKeyOf(record.object);
    const isOtherCluster = clusters.directory.get(key)?.kind === 'Ready';
    if (!isOtherCluster && clusters.cluster(key)) return await failed(`PveCluster '${key}' is not ready.`);
    const cause = `PveCluster '${key}' ${isOtherCluster ? 'now points to another cluster' : 'is gone'}: restore it, or clean up by hand.`;
    return { requeueMs: WAITING_POLL_MS, problem: await describeLeftovers(context, cause) };
  }
  const ended = new AbortController();
  try {
    const progress = await takeStep(createMaintenanceContext({ ...context, ended: ended.signal }, cluster));
    memory.failingSince = undefined;
    const isStalled = wasStalled || progress.isStalled;
    return { requeueMs: progress.requeueMs, problem: isStalled ? progress.obstacle : undefined };
  } catch (error) {
    return { ...(await failed(asSentence(messageOf(error)))), error };
  } finally {
    ended.abort();
  }
}

interface Step extends Pick<Progress, 'requeueMs'> {
  /** What keeps the cleanup from finishing, with the commands to do it by hand. */
  readonly obstacle?: string | undefined;
  readonly isStalled?: boolean | undefined;
}

async function takeStep(context: MaintenanceContext): Promise<Step> {
  const { record, proxmox } = context;
  const rebooting = rebootingNode(record.status);
  if (rebooting) return { requeueMs: await followReboot(context, rebooting) };
  const failed = await awaitFailedNode(context);
  // Keep the lock while the failed node may still recover, because the lock names its guests too.
  if (failed && unfinishedReboot(record.status, context.clock.now())) return failed;
  if (!record.status.hold) return failed ?? { requeueMs: IMMEDIATE_REQUEUE_MS };
  // The lock may record a reboot that the checkpoint lacks, if the checkpoint's last write failed.
  if (await resumeReboot(context)) return { requeueMs: IMMEDIATE_REQUEUE_MS };
  const why = await releaseHold(context, proxmox);
  const isStalled = failed?.isStalled ?? why?.stalled;
  const obstacle = present([failed?.obstacle, why?.message]).join(' ') || undefined;
  return { requeueMs: isStalled ? WAITING_POLL_MS : REBOOT_POLL_MS, obstacle, isStalled };
}

/** Waits for the guests of a node that failed during its reboot. Returns undefined if none is down. */
async function awaitFailedNode(context: MaintenanceContext): Promise<Step | undefined> {
  const { record, proxmox, signal, clock } = context;
  const { reboot, nodes = [] } = record.status;
  const node = nodes.find(({ name, state }) => name === reboot?.node && state === 'Failed');
  if (!node || !reboot?.guests?.length) return undefined;
  const inventory = await proxmox.readInventory(signal, context.ended);
  const mayRecover = inventory.quorate && unfinishedReboot(record.status, clock.now());
  const recovery = mayRecover ? await recoveryOf(context, node, inventory) : undefined;
  if (recovery) {
    await record.store(recovery);
    return { requeueMs: IMMEDIATE_REQUEUE_MS };
  }
  const running = inventory.cluster.guests.filter(({ status }) => status === 'running');
  const guests = reboot.guests.filter((vmid) => !running.some((guest) => guest.vmid === vmid));
  if (guests.length > 0) {
    const obstacle = `Guests are still down after the reboot of ${node.name}. ${howToStart({ ...reboot, guests })}`;
    return { requeueMs: FAILED_POLL_MS, obstacle, isStalled: true };
  }
  // A slow shutdown may still stop the guests, so keep watching the node for as long as it may recover.
  if (unfinishedReboot(record.status, clock.now())) return { requeueMs: FAILED_POLL_MS };
  await record.store((status) => ({ ...status, reboot: { ...reboot, guests } }));
  return undefined;
}

/** Lists everything that the orphan may have left behind, with the commands to clean it up. */
export async function describeLeftovers(context: BaseMaintenanceContext, cause: string): Promise<string> {
  const { object, status } = context.record;
  const sources = context.nodeAccess.sourcesOf(clusterKeyOf(object));
  return present([
    cause,
    hasOpenReboot(status) && howToStart(status.reboot),
    (await releaseLock(context, undefined))?.message,
    ...unreachableCordons(object, sources).map(({ message }) => message),
  ]).join(' ');
}

/**
 * Returns a context whose status record is in memory only. Its object is marked as deleted, like one that a
 * finalizer keeps.
 */
export function orphanContext(
  last: StoredMaintenance,
  options: MaintenanceReconcilerOptions,
  { signal, logger }: Pick<ReconcileContext, 'signal' | 'logger'>,
  onStored?: (orphan: StoredMaintenance) => Promise<void>,
): BaseMaintenanceContext {
  const { clock, maintenanceMemories } = options;
  const memory = maintenanceMemories.of(objectKey(last));
  const metadata = { deletionTimestamp: formatTime(clock.now()), ...last.metadata };
  const statusStore = { object: { ...last, metadata }, store: change, storeWithRetry: change };
  async function change(update: StatusChangeOf<NodeMaintenanceStatus>): Promise<void> {
    statusStore.object = { ...statusStore.object, status: update(statusStore.object.status ?? {}) };
    memory.last = statusStore.object;
    await onStored?.(statusStore.object);
  }
  const record = Object.assign(recordOf(statusStore, clock), { setFinalizer: async () => undefined });
  const announce = createMaintenanceAnnouncer(last, SILENT, logger);
  return { ...options, memory, record, announce, logger, signal };
}
