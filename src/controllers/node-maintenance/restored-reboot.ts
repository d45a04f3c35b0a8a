import type { MaintainedNode, NodeMaintenanceStatus } from '../../api/generated/node-maintenance.ts';
import { formatTime } from '../../lib/timestamp.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import type { RebootHolder } from '../../proxmox/nodes/node-power.ts';
import { parseLock, REBOOT_POOL } from '../../proxmox/nodes/reboot-lock.ts';
import type { MaintenanceCycle } from './maintenance-cycle.ts';
import { inState, nodeAtWork, withNode } from './node-entries.ts';
import { ownLockId } from './reboot-lock.ts';

/** Completes a status from the lock's comment if the status is older than the lock, as after a restore. */

/** The maintenance's own lock, if it records a reboot that the status lacks. */
export async function unknownReboot(
  cycle: MaintenanceCycle,
  { pools }: Inventory,
): Promise<RebootHolder | undefined> {
  if (!pools.includes(REBOOT_POOL)) return undefined;
  const comment = (await cycle.proxmox.readRebootLock(cycle.signal)) ?? '';
  const holder = parseLock(comment);
  if (!holder || holder.isLease || ownLockId(cycle, comment) === undefined) return undefined;
  if (holder.time === cycle.memory.unsentIntentTime) return undefined;
  return knowsReboot(cycle.record.status, holder) ? undefined : holder;
}

/** Stores the reboot that only the lock records. Returns whether there is one. */
export async function resumeReboot(cycle: MaintenanceCycle, inventory: Inventory): Promise<boolean> {
  const holder = await unknownReboot(cycle, inventory);
  if (holder)
    await cycle.record.store((status) => withLock(status, holder, cycle.identity, cycle.clock.now()));
  return holder !== undefined;
}

function knowsReboot({ nodes, hold, reboot }: NodeMaintenanceStatus, { node, time }: RebootHolder): boolean {
  if (reboot?.intentTime === time) return true;
  const state = nodes?.find(({ name }) => name === node)?.state;
  // The reboot is over, and only the release of its lock is pending.
  return hold?.node === node && state !== 'Draining' && state !== 'Drained';
}

/** The status with everything that the lock records. */
export function withLock(
  status: NodeMaintenanceStatus,
  { id, node, time, guests, isLease }: RebootHolder,
  identity: string,
  now: number,
): NodeMaintenanceStatus {
  const hold = { ...status.hold, node, lockId: id };
  if (isLease) return { ...status, hold };
  const previous = nodeAtWork(status);
  const idle = previous ? withNode(status, inState(previous, 'Waiting', now)) : status;
  const since = formatTime(now);
  const entry: MaintainedNode = { name: node, state: 'Rebooting', since, rebootTime: since };
  const reboot = { node, identity, intentTime: time, requests: 1, storages: [], guests };
  return withNode({ ...idle, node, hold, reboot }, entry);
}

/**
 * Adds a missing `status.hold` to a reboot that an older version requested, or that resumes after a failure.
 */
export async function recordHold(cycle: MaintenanceCycle, node: string): Promise<void> {
  const { record, proxmox, signal } = cycle;
  if (record.status.hold?.node === node) return;
  const lockId = ownLockId(cycle, (await proxmox.readRebootLock(signal)) ?? '') ?? record.object.metadata.uid;
  await record.store((status) => ({ ...status, hold: { ...status.hold, node, lockId } }));
}
