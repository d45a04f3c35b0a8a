import { describeWait, type Wait } from '../../api/wait.ts';
import { objectKey } from '../../kubernetes/client/kubernetes-object.ts';
import type { ReconcileResult } from '../../kubernetes/runtime/controller.ts';
import { isOperatorError, messageOf } from '../../lib/errors.ts';
import { logIfUnexpected } from '../../lib/logger.ts';
import { isLongWait, LONG_POLL_MS } from '../../lib/long-wait.ts';
import { abbreviateList, present } from '../../lib/text/listing.ts';
import { asSentence } from '../../lib/text/sentence.ts';
import { hasOpenReboot } from '../../maintenance/hold/hold.ts';
import { howToRelease, type ReleaseFailure, releaseHold } from '../../maintenance/hold/hold-parts.ts';
import { recoverFromLock } from '../../maintenance/hold/reboot-lock.ts';
import { FAILED_POLL_MS, recoveryOf } from '../../maintenance/reboot/failed-node.ts';
import { followReboot } from '../../maintenance/reboot/follow-reboot.ts';
import {
  IMMEDIATE_REQUEUE_MS,
  REBOOT_POLL_MS,
  timeoutOf,
  WAITING_POLL_MS,
} from '../../maintenance/state/maintenance-context.ts';
import { failedWithGuests, isRebootUnfinished, rebootingNode } from '../../maintenance/state/node-entries.ts';
import { isOffline } from '../../maintenance/state/offline-nodes.ts';
import { howToStart } from '../../maintenance/status/maintenance-conditions.ts';
import { isIdentityOf } from '../../proxmox/access/identity.ts';
import { NO_CLUSTER } from '../../proxmox/nodes/reboot-lock.ts';
import { clusterKeyOf, type StoredMaintenance } from '../../resources/kinds.ts';
import type { ClusterSource, FoundCluster } from '../coordination/find-cluster.ts';
import { peerKey } from '../coordination/peers.ts';
import type { ConnectedObjectContext, ObjectContext } from './maintenance-services.ts';
import { connectedContext } from './object-context.ts';

/** Gives back what a maintenance holds when its object goes away. Callers only report the result. */

/**
 * How the object goes away, which decides how long the cleanup waits for a reboot:
 * - `Deleting`: a finalizer keeps the object, until the node is back or has failed;
 * - `Orphaned`: it is gone or unreadable, and the cleanup also waits for the guests of a failed node;
 * - `HandedOver`: the operator goes too, and leaves the reboot in the lock for the next one.
 */
export type Ending = 'Deleting' | 'Orphaned' | 'HandedOver';

export type Cleanup =
  /** Nothing is left to do for this ending. */
  | { readonly kind: 'Finished' }
  | { readonly kind: 'Following'; readonly requeueMs: number }
  | {
      readonly kind: 'Blocked';
      /** The cause, and the commands that clean up by hand. */
      readonly why: Wait;
      /** The failed attempt to release the lock and the cordons, if one was made. */
      readonly release: ReleaseFailure | undefined;
      readonly requeueMs: number;
      readonly error?: unknown;
    };

const NOT_HANDED_OVER = 'The lock does not record the unfinished reboot.';

/** Takes the next step of a cleanup. */
export async function cleanUp(context: ObjectContext, ending: Ending): Promise<Cleanup> {
  const { record, scratch, clusters, clock } = context;
  const awaitsReboot = () =>
    ending === 'Deleting' ? rebootingNode(record.status) : hasOpenReboot(record.status);
  if (!awaitsReboot() || !isRebootUnfinished(record.status, clock.now()))
    context.clusterLocks.release(peerKey(record.object));
  /** Releases the cordons, unless they still protect a reboot. Stalls after `timeouts.reboot`. */
  const withoutProxmox = async (cause: string, isLost: boolean): Promise<Cleanup> => {
    scratch.failingSince ??= clock.monotonic();
    const isOverdue = clock.monotonic() - scratch.failingSince > timeoutOf(record.object.spec, 'reboot');
    const waits = awaitsReboot();
    const release = waits && !isLost ? undefined : await releaseHold(context, undefined);
    return waits || release ? blocked(context, release, cause, isLost || isOverdue) : { kind: 'Finished' };
  };
  const cluster = clusterOfReboot(record.object, clusters);
  if (!cluster) {
    const key = clusterKeyOf(record.object);
    const isOther = clusters.directory.get(key)?.kind === 'Ready';
    if (!isOther && clusters.cluster(key))
      return await withoutProxmox(`PveCluster '${key}' is not ready.`, false);
    const what = isOther ? 'now points to another cluster' : 'is gone';
    return await withoutProxmox(`PveCluster '${key}' ${what}: restore it, or clean up by hand.`, true);
  }
  const ended = new AbortController();
  try {
    const cleanup = await cleanUpConnected(connectedContext(context, cluster, ended.signal), ending);
    scratch.failingSince = undefined;
    return cleanup;
  } catch (error) {
    if (isOperatorError(error, 'Conflict')) throw error;
    if (!context.signal.aborted) logIfUnexpected(context.logger, error);
    const cleanup = await withoutProxmox(asSentence(messageOf(error)), false);
    return cleanup.kind === 'Blocked' ? { ...cleanup, error } : cleanup;
  } finally {
    ended.abort();
  }
}

/** Returns when to take the next step of an unfinished cleanup. */
export function requeueOf(
  { scratch, clock }: ObjectContext,
  cleanup: Exclude<Cleanup, { kind: 'Finished' }>,
): ReconcileResult {
  const failingSince = scratch.failingSince ?? scratch.releasingSince ?? Number.POSITIVE_INFINITY;
  if (cleanup.kind === 'Blocked' && isLongWait(clock.monotonic() - failingSince))
    return {
      kind: 'RequeueAfter',
      milliseconds: LONG_POLL_MS.failingWork,
      ...('error' in cleanup && { failure: 'Failed' }),
    };
  return 'error' in cleanup
    ? { kind: 'Retry', error: cleanup.error, withinMs: cleanup.requeueMs }
    : { kind: 'RequeueAfter', milliseconds: cleanup.requeueMs };
}

async function cleanUpConnected(context: ConnectedObjectContext, ending: Ending): Promise<Cleanup> {
  const { record, proxmox, clock } = context;
  if (record.status.hold) await recoverFromLock(context);
  if (ending === 'HandedOver' && hasOpenReboot(record.status)) return await handOverReboot(context);
  const rebooting = rebootingNode(record.status);
  if (rebooting) return { kind: 'Following', requeueMs: await followReboot(context, rebooting) };
  const failed = ending === 'Orphaned' ? await awaitFailedNode(context) : undefined;
  // Keep the lock while the failed node may still recover, because the lock names its guests too.
  if (failed && isRebootUnfinished(record.status, clock.now())) return failed;
  const release = await releaseHold(context, proxmox);
  return failed ?? (release ? blockedBy(release, release) : { kind: 'Finished' });
}

/** Marks the reboot's lock as ownerless, so that the next operator finishes the reboot. */
async function handOverReboot(context: ConnectedObjectContext): Promise<Cleanup> {
  const { record, proxmox, signal, leadership } = context;
  const { hold, reboot } = record.status;
  if (!reboot) return blocked(context, undefined, NOT_HANDED_OVER);
  // A failed node has released its lock, so this request may create a new one.
  const { node, intentTime: time, guests = [] } = reboot;
  const id = hold?.lockId ?? record.object.metadata.uid;
  const holder = { id, name: objectKey(record.object), cluster: NO_CLUSTER, node, time, guests };
  const { kind } = await proxmox.takeRebootLock(holder, signal, leadership.isCertain);
  const isSafe = kind === 'Taken' || (kind === 'Forbidden' && guests.length === 0);
  return isSafe ? { kind: 'Finished' } : blocked(context, undefined, NOT_HANDED_OVER);
}

/** Waits for the guests of a node that failed during its reboot. Returns undefined if no wait is needed. */
async function awaitFailedNode(context: ConnectedObjectContext): Promise<Cleanup | undefined> {
  const { record, proxmox, signal, clock } = context;
  const { reboot } = record.status;
  const node = failedWithGuests(record.status);
  if (!node || !reboot?.guests) return undefined;
  const inventory = await proxmox.readInventory(signal, context.ended);
  const mayRecover = isRebootUnfinished(record.status, clock.now());
  const recovery = mayRecover && inventory.quorate ? await recoveryOf(context, node, inventory) : undefined;
  if (recovery) {
    await record.store(recovery);
    return { kind: 'Following', requeueMs: IMMEDIATE_REQUEUE_MS };
  }
  const running = inventory.cluster.guests.filter(
    (guest) => guest.status === 'running' && !isOffline(guest.node, inventory),
  );
  const guests = reboot.guests.filter((vmid) => !running.some((guest) => guest.vmid === vmid));
  if (guests.length > 0) {
    const cause = `Guests are still down: ${abbreviateList(guests)}. ${asSentence(node.message ?? `${node.name} has failed`)}`;
    return { ...blocked(context, undefined, cause, true), requeueMs: FAILED_POLL_MS };
  }
  // A slow shutdown may still stop the guests, so keep following the node for as long as it may recover.
  if (mayRecover) return { kind: 'Following', requeueMs: FAILED_POLL_MS };
  await record.store((status) => ({ ...status, reboot: { ...reboot, guests } }));
  return undefined;
}

function blocked(
  context: ObjectContext,
  release: ReleaseFailure | undefined,
  cause: string,
  needsUser = false,
): Cleanup & { readonly kind: 'Blocked' } {
  const stalled = needsUser || release?.stalled === true;
  const why: Wait = {
    reason: release?.reason ?? 'NodeUnavailable',
    cause,
    advice: describeLeftovers(context, release),
    stalled,
  };
  return blockedBy(why, release);
}

function blockedBy(why: Wait, release: ReleaseFailure | undefined): Cleanup & { readonly kind: 'Blocked' } {
  return { kind: 'Blocked', why, release, requeueMs: why.stalled ? WAITING_POLL_MS : REBOOT_POLL_MS };
}

/** Returns the commands that clean up everything that the maintenance may have left behind. */
export function describeLeftovers(context: ObjectContext, release?: ReleaseFailure): string {
  const { status } = context.record;
  const holds = status.hold ? howToRelease(context) : [];
  const guests = hasOpenReboot(status) && howToStart(status.reboot);
  return present([guests, ...(release ? [describeWait(release)] : holds)]).join(' ');
}

/**
 * Returns the Proxmox cluster in which the maintenance is draining or rebooting a node. The connection stays
 * open until that work ends, even if the PveCluster is deleted.
 */
export function clusterOfReboot(
  maintenance: StoredMaintenance,
  { directory }: Pick<ClusterSource, 'directory'>,
): FoundCluster | undefined {
  const state = directory.get(clusterKeyOf(maintenance));
  const connection = state?.kind === 'Ready' ? state : state?.reachable;
  const reboot = maintenance.status?.reboot;
  if (!connection || (reboot && !isIdentityOf(reboot.identity, connection))) return undefined;
  const { identity, identityProven, formerIdentities, proxmox } = connection;
  return { identity, identityProven, formerIdentities, proxmox, notReady: undefined };
}
