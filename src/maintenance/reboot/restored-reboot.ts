import type { MaintainedNode, NodeMaintenanceStatus } from '../../api/generated/node-maintenance.ts';
import { formatTime } from '../../lib/timestamp.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import type { RebootHolder } from '../../proxmox/nodes/node-power.ts';
import { parseLock, REBOOT_POOL } from '../../proxmox/nodes/reboot-lock.ts';
import type { MaintenanceContext } from '../state/maintenance-context.ts';
import { activeNode, inState, withNode } from '../state/node-entries.ts';
import { ownLockId } from '../state/reboot-lock.ts';

/**
 * Recovers a reboot that is missing from the status, for example after a restore from backup. The details are
 * read from the reboot lock, a Proxmox pool whose comment field describes the reboot in progress.
 */

/**
 * Returns the lock's contents if this maintenance owns the lock and the status lacks the recorded reboot.
 *
 * @param inventory Saves a request if it shows that there is no lock.
 */
export async function unknownReboot(
  context: MaintenanceContext,
  inventory?: Inventory,
): Promise<RebootHolder | undefined> {
  if (inventory && !inventory.pools.includes(REBOOT_POOL)) return undefined;
  const comment = (await context.proxmox.readRebootLock(context.signal)) ?? '';
  const holder = parseLock(comment);
  if (!holder || holder.isLease || ownLockId(context, comment) === undefined) return undefined;
  if (holder.time === context.memory.unsentIntentTime) return undefined;
  return knowsReboot(context.record.status, holder) ? undefined : holder;
}

/** Copies a reboot from the lock into the status, if it is missing there. Returns whether it was missing. */
export async function resumeReboot(context: MaintenanceContext, inventory?: Inventory): Promise<boolean> {
  const holder = await unknownReboot(context, inventory);
  if (holder)
    await context.record.store((status) => withLock(status, holder, context.identity, context.clock.now()));
  return holder !== undefined;
}

function knowsReboot({ nodes, hold, reboot }: NodeMaintenanceStatus, { node, time }: RebootHolder): boolean {
  if (reboot?.intentTime === time) return true;
  const { state, since = '' } = nodes?.find(({ name }) => name === node) ?? {};
  if (state === 'Waiting' && Date.parse(since) < Date.parse(time)) return false;
  // A finished reboot also counts as known while `status.hold` shows that its lock has yet to be released.
  return hold?.node === node && state !== 'Draining' && state !== 'Drained';
}

/** Returns the status with `hold` set from the lock. If the lock records a reboot, also adds that reboot. */
export function withLock(
  status: NodeMaintenanceStatus,
  { id, node, time, guests, isLease }: RebootHolder,
  identity: string,
  now: number,
): NodeMaintenanceStatus {
  const hold = { ...status.hold, node, lockId: id };
  if (isLease) return { ...status, hold };
  const previous = activeNode(status);
  const idle = previous ? withNode(status, inState(previous, 'Waiting', now)) : status;
  const since = formatTime(now);
  const entry: MaintainedNode = { name: node, state: 'Rebooting', since, rebootTime: since };
  const reboot = { node, identity, intentTime: time, requests: 1, storages: [], guests };
  return withNode({ ...idle, node, hold, reboot }, entry);
}

/**
 * Stores `status.hold` if it is missing. That happens if an older operator version requested the reboot, or
 * if the reboot resumes after a failure.
 */
export async function recordHold(context: MaintenanceContext, node: string): Promise<void> {
  const { record, proxmox, signal } = context;
  if (record.status.hold?.node === node) return;
  const lockId =
    ownLockId(context, (await proxmox.readRebootLock(signal)) ?? '') ?? record.object.metadata.uid;
  await record.store((status) => ({ ...status, hold: { ...status.hold, node, lockId } }));
}
