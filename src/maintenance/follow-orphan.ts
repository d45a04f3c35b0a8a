import type { NodeMaintenanceStatus } from '../api/generated/node-maintenance.ts';
import type { StatusUpdate } from '../api/status-store.ts';
import { objectKey } from '../kubernetes/client/kubernetes-object.ts';
import type { EventRecorder } from '../kubernetes/events/event-recorder.ts';
import type { ReconcileContext, ReconcileResult } from '../kubernetes/runtime/controller.ts';
import { messageOf } from '../lib/errors.ts';
import { abbreviateList, present } from '../lib/text/listing.ts';
import { asSentence } from '../lib/text/sentence.ts';
import { formatTime } from '../lib/timestamp.ts';
import { maintenancePeer } from '../physical-cluster/peers.ts';
import { clusterKeyOf } from '../resources/cluster-key.ts';
import type { StoredMaintenance } from '../resources/kinds.ts';
import { recordOf } from '../resources/status-record.ts';
import { howToUncordon } from './drain/kubernetes-drain.ts';
import { createMaintenanceContext } from './drain/maintenance-migrations.ts';
import { howToUnlock, releaseHold } from './drain/release-hold.ts';
import { FAILED_POLL_MS, recoveryOf } from './reboot/failed-node.ts';
import { followReboot } from './reboot/follow-reboot.ts';
import { clusterOfReboot } from './reboot/orphaned-reboot.ts';
import { resumeReboot } from './reboot/restored-reboot.ts';
import { checkpointOf, hasOpenReboot, needsCleanup } from './state/checkpoint.ts';
import { createMaintenanceAnnouncer } from './state/maintenance-announcer.ts';
import {
  type BaseMaintenanceContext,
  type MaintenanceContext,
  type MaintenanceServices,
  timeoutOf,
} from './state/maintenance-context.ts';
import { MAX_FAILED_NODE_WAIT_MS, rebootingNode, unfinishedReboot } from './state/node-entries.ts';
import { IMMEDIATE_REQUEUE_MS, REBOOT_POLL_MS, WAITING_POLL_MS } from './state/poll-intervals.ts';
import { howToStart } from './status/maintenance-conditions.ts';

/**
 * Cleans up after an orphan: a NodeMaintenance that was deleted, or that the operator may no longer read. The
 * operator tracks the reboot, restarts the guests, and releases the lock and the cordons. Whatever it cannot
 * do is reported in the orphan's checkpoint (docs/development/decisions/maintenance-checkpoints.md).
 */

/** The result of one step of the cleanup. */
interface Step {
  readonly requeueMs: number;
  /** What keeps the cleanup from finishing. */
  readonly cause?: string | undefined;
  /** Whether a user has to act. */
  readonly isStalled?: boolean | undefined;
  /** Why the lock or a cordon could not be released, with the commands. */
  readonly releaseFailure?: string | undefined;
  readonly error?: unknown;
}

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
  const step = await attemptStep(context);
  stopSignal.throwIfAborted();
  const { object } = context.record;
  if (!needsCleanup(object.status)) return { kind: 'RequeueAfter', milliseconds: IMMEDIATE_REQUEUE_MS };
  // A report lasts until the cleanup is finished, so that retries do not make the alert flap.
  if (step.isStalled || checkpoint?.problem !== undefined) {
    const problem = present([
      `The NodeMaintenance '${key}' is deleted or unreadable, and its cleanup is not finished.`,
      step.cause,
      describeLeftovers(context, step.releaseFailure),
      checkpoint && checkpoints.howToDismiss(object),
    ]).join(' ');
    if (memory.stalledSince === undefined)
      logger.warn({ detail: problem }, 'Could not clean up after a deleted maintenance');
    memory.stalledSince ??= clock.monotonic();
    await save(object, problem);
  }
  memory.hasGivenUp = hasGivenUp(context, step);
  if (memory.hasGivenUp && !checkpoint) return undefined;
  const { error, requeueMs } = step;
  return error === undefined
    ? { kind: 'RequeueAfter', milliseconds: requeueMs }
    : { kind: 'Retry', error, withinMs: requeueMs };
}

/**
 * Whether the operator no longer needs the connection to the orphan's cluster. The credentials of a deleted
 * PveCluster must not be used indefinitely, so only guests that are down justify waiting, for up to a day.
 */
function hasGivenUp(
  { memory: { stalledSince }, record, clusters, clock }: BaseMaintenanceContext,
  { isStalled = false }: Step,
): boolean {
  if (stalledSince === undefined) return false;
  if (!clusterOfReboot(record.object, clusters)) return true;
  if (clusters.cluster(clusterKeyOf(record.object))) return false;
  const isOverdue = clock.monotonic() - stalledSince > MAX_FAILED_NODE_WAIT_MS;
  return isOverdue || (isStalled && !unfinishedReboot(record.status, clock.now()));
}

/** Takes one step. A missing connection or an error stalls the cleanup after `timeouts.reboot`. */
async function attemptStep(context: BaseMaintenanceContext): Promise<Step> {
  const { record, memory, clusters, clock } = context;
  const failed = (cause: string): Step => {
    memory.failingSince ??= clock.monotonic();
    const isStalled = clock.monotonic() - memory.failingSince > timeoutOf(record.object.spec, 'reboot');
    return { requeueMs: isStalled ? WAITING_POLL_MS : REBOOT_POLL_MS, cause, isStalled };
  };
  if (!unfinishedReboot(record.status, clock.now()))
    context.clusterLocks.release(maintenancePeer(record.object).key);
  const cluster = clusterOfReboot(record.object, clusters);
  if (!cluster) {
    const key = clusterKeyOf(record.object);
    const isOtherCluster = clusters.directory.get(key)?.kind === 'Ready';
    if (!isOtherCluster && clusters.cluster(key)) return failed(`PveCluster '${key}' is not ready.`);
    const cause = `PveCluster '${key}' ${isOtherCluster ? 'now points to another cluster' : 'is gone'}: restore it, or clean up by hand.`;
    return { requeueMs: WAITING_POLL_MS, cause, isStalled: true };
  }
  const ended = new AbortController();
  try {
    const step = await takeStep(createMaintenanceContext({ ...context, ended: ended.signal }, cluster));
    memory.failingSince = undefined;
    return step;
  } catch (error) {
    return { ...failed(asSentence(messageOf(error))), error };
  } finally {
    ended.abort();
  }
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
  const requeueMs = why?.stalled ? WAITING_POLL_MS : REBOOT_POLL_MS;
  return { requeueMs, isStalled: why?.stalled, releaseFailure: why?.message, ...failed };
}

/** Waits for the guests of a node that failed during its reboot. Returns undefined if no wait is needed. */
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
  const offline = inventory.cluster.nodes.filter(({ availability }) => availability === 'Offline');
  const running = inventory.cluster.guests.filter(
    (guest) => guest.status === 'running' && !offline.some(({ name }) => name === guest.node),
  );
  const guests = reboot.guests.filter((vmid) => !running.some((guest) => guest.vmid === vmid));
  if (guests.length > 0) {
    const cause = `Guests are still down: ${abbreviateList(guests.map(String))}. ${asSentence(node.message ?? `${node.name} has failed`)}`;
    return { requeueMs: FAILED_POLL_MS, cause, isStalled: true };
  }
  // A slow shutdown may still stop the guests, so keep watching the node for as long as it may recover.
  if (unfinishedReboot(record.status, clock.now())) return { requeueMs: FAILED_POLL_MS };
  await record.store((status) => ({ ...status, reboot: { ...reboot, guests } }));
  return undefined;
}

/**
 * Returns the commands that clean up everything that the orphan may have left behind.
 *
 * @param releaseFailure The result of an attempt to release the lock and the cordons, which is more exact.
 */
export function describeLeftovers(
  { record: { object, status }, nodeAccess }: BaseMaintenanceContext,
  releaseFailure?: string,
): string {
  const holds = status.hold ? [howToUnlock(), ...howToUncordon(nodeAccess, object)] : [];
  const guests = hasOpenReboot(status) && howToStart(status.reboot);
  return present([guests, ...(releaseFailure === undefined ? holds : [releaseFailure])]).join(' ');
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
  const statusStore = { object: { ...last, metadata }, store: change, storeWithRetry: change };
  async function change(update: StatusUpdate<NodeMaintenanceStatus>): Promise<void> {
    statusStore.object = { ...statusStore.object, status: update(statusStore.object.status ?? {}) };
    memory.last = statusStore.object;
    await onStored?.(statusStore.object);
  }
  const record = Object.assign(recordOf(statusStore, clock), { setFinalizer: async () => undefined });
  const announce = createMaintenanceAnnouncer(last, SILENT, logger);
  return { ...options, memory, record, announce, logger, signal };
}
