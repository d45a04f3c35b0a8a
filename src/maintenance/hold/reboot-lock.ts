import type { RebootIntent } from '../../api/generated/node-maintenance.ts';
import { untilEvent, type Wait } from '../../api/wait.ts';
import { manualUrl } from '../../lib/manual.ts';
import { asSentence } from '../../lib/text/sentence.ts';
import { formatTime } from '../../lib/timestamp.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import { isLockOf, parseLock, REBOOT_POOL, type RebootHolder } from '../../proxmox/nodes/reboot-lock.ts';
import type { LockResult } from '../state/before-reboot.ts';
import {
  type BaseMaintenanceContext,
  type MaintenanceContext,
  timeoutOf,
} from '../state/maintenance-context.ts';
import { rebootingNode } from '../state/node-entries.ts';
import { assessLock, isExpired } from './foreign-lock.ts';
import { recoverHold } from './hold.ts';

/**
 * The reboot lock ensures that only one maintenance at a time drains and reboots nodes of a Proxmox cluster.
 * The lock is a Proxmox pool whose comment field names the holder, so it also works across independent
 * operators (docs/development/decisions/reboot-lock.md).
 */

const RENEW_INTERVAL_MS = 5 * 60_000;

export const WITHOUT_LOCK = `The credentials lack Pool.Allocate on /pool, so drains are not locked and each reboot waits for its time slot: see ${manualUrl('docs/guides/maintenance.md')}.`;

/**
 * Returns the lock's ID if the lock belongs to this maintenance. The ID is normally the maintenance's UID. A
 * restored or recreated maintenance has a new UID, so it also owns the lock in these cases:
 * - The lock's ID and node match `status.hold`.
 * - The lock has the maintenance's name, and its node and time match `status.reboot`.
 * - The lock has the maintenance's name and the UID of the maintenance's PveCluster.
 *
 * The name alone is not enough, because another Kubernetes cluster may use the same name.
 */
export function ownLockId({ record, host }: BaseMaintenanceContext, comment: string): string | undefined {
  const { object } = record;
  const { hold, reboot } = record.status;
  if (isLockOf(object.metadata.uid, comment)) return object.metadata.uid;
  const holder = parseLock(comment);
  if (!holder) return undefined;
  const isRestored = holder.id === hold?.lockId && holder.node === hold.node;
  const isSameReboot = holder.node === reboot?.node && holder.time === reboot.intentTime;
  const isRecreated = holder.cluster === host.connectionId();
  return isRestored || (holder.name === host.key && (isSameReboot || isRecreated)) ? holder.id : undefined;
}

/**
 * Reads the lock, and stores what it adds to the status.
 *
 * @param inventory Saves a request if it shows that there is no lock.
 */
export async function recoverFromLock(context: MaintenanceContext, inventory?: Inventory): Promise<void> {
  const { record, proxmox, signal, scratch, identity, clock } = context;
  const downNode = rebootingNode(record.status);
  if (
    downNode ? record.status.hold?.node === downNode.name : inventory?.pools.includes(REBOOT_POOL) === false
  )
    return;
  const comment = (await proxmox.readRebootLock(signal)) ?? '';
  const id = ownLockId(context, comment);
  const foundLock = id === undefined ? undefined : parseLock(comment);
  const holder = foundLock?.time === scratch.unsentIntentTime ? undefined : foundLock;
  const lock = { id: id ?? record.object.metadata.uid, holder, identity, readAt: clock.now() };
  const status = recoverHold(record.object, { lock });
  if (status.hold !== record.status.hold) await record.store(() => status);
}

/**
 * Takes the lock for a node, or renews the lock if this maintenance already holds it. Stores `status.hold`
 * first, so that the lock is still released after an operator restart.
 *
 * @param reboot The reboot to record in the lock. A lock that records a reboot never expires. Any other lock
 *   expires unless it is renewed.
 */
export async function holdLock(
  context: MaintenanceContext,
  node: string,
  inventory: Inventory,
  reboot?: RebootIntent,
): Promise<LockResult> {
  const { proxmox, signal, record, host, leadership, scratch, clock } = context;
  const { proxmoxTime } = inventory;
  const heldBy = (by: string) => ({ kind: 'Held', why: assess(context, by, inventory) }) as const;
  const comment = await proxmox.readRebootLock(signal);
  const foundLock = parseLock(comment ?? '');
  const ownId = ownLockId(context, comment ?? '');
  if (comment !== undefined && ownId === undefined) {
    if (!foundLock || !isExpired(foundLock, proxmoxTime)) return heldBy(comment);
    await proxmox.releaseRebootLock(foundLock.id, signal);
  }
  const id = ownId ?? record.object.metadata.uid;
  await host.setHolding(true);
  await record.store((status) => ({ ...status, hold: { ...status.hold, node, lockId: id } }));
  scratch.lockCheckedAt = clock.monotonic();
  if (!reboot && foundLock?.isLease && foundLock.id === id && foundLock.node === node) {
    const time = Date.parse(foundLock.time);
    if (proxmoxTime - time < RENEW_INTERVAL_MS) return { kind: 'Taken', time };
  }
  const holder: RebootHolder = {
    id,
    name: host.key,
    cluster: host.connectionId() ?? '-',
    node,
    time: reboot?.intentTime ?? formatTime(await proxmox.readTime(signal)),
    guests: reboot?.guests ?? [],
    ...(!reboot && { isLease: true }),
  };
  const response = await proxmox.takeRebootLock(holder, signal, leadership.isCertain);
  scratch.mayLock = response.kind !== 'Forbidden';
  switch (response.kind) {
    case 'Taken':
      return { kind: 'Taken', time: Date.parse(holder.time) };
    case 'Forbidden':
      return response;
    case 'Held':
      return heldBy(response.by);
    case 'Failed': {
      const cause = asSentence(
        `The pool ${REBOOT_POOL} could not be written as the cluster's lock: ${response.message}`,
      );
      const until = untilEvent('The maintenance keeps trying.');
      return { kind: 'Failed', why: { reason: 'ClusterHeld', cause, until } };
    }
  }
}

/** Whether it is time to renew the lock with `holdLock`. This avoids a renewal on every poll. */
export function isRenewalDue({ scratch: { lockCheckedAt }, clock }: MaintenanceContext): boolean {
  return lockCheckedAt === undefined || clock.monotonic() - lockCheckedAt > RENEW_INTERVAL_MS;
}

/** Returns the reason to wait if another maintenance or a user holds the lock, with its holder if known. */
export async function readForeignLock(context: MaintenanceContext, inventory: Inventory) {
  if (!inventory.pools.includes(REBOOT_POOL)) return undefined;
  const comment = await context.proxmox.readRebootLock(context.signal);
  if (comment === undefined || ownLockId(context, comment) !== undefined) return undefined;
  const holder = parseLock(comment);
  if (holder && isExpired(holder, inventory.proxmoxTime)) return undefined;
  return { holder, why: assess(context, comment, inventory) };
}

/**
 * Reports another holder's unfinished reboot, which matters even if no node needs maintenance. There are two
 * cases:
 * - The lock is abandoned.
 * - The holder has this maintenance's name. This maintenance may have taken the lock itself and then been
 *   restored from a backup without its status.
 */
export async function whyUnfinished(
  context: MaintenanceContext,
  inventory: Inventory,
): Promise<Wait | undefined> {
  const lock = await readForeignLock(context, inventory);
  if (!lock?.holder || lock.holder.isLease) return undefined;
  return lock.why.stalled || lock.holder.name === context.host.key ? lock.why : undefined;
}

function assess({ record }: MaintenanceContext, comment: string, inventory: Inventory): Wait {
  return assessLock(comment, inventory, timeoutOf(record.object.spec, 'reboot'));
}
