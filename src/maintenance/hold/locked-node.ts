import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import { parseLock, REBOOT_POOL } from '../../proxmox/nodes/reboot-lock.ts';
import type { ProxmoxCluster } from '../../proxmox/proxmox-cluster.ts';
import { LEASE_TIMEOUT_MS } from './foreign-lock.ts';

/** The node on which a maintenance works, and that maintenance's name. */
export interface LockedNode {
  readonly name: string;
  readonly by: string;
}

/**
 * Returns the node for which the reboot lock was written recently. Only the lock tells a balancer of a maintenance
 * that runs elsewhere. An older lock does not count, so that a command that was killed does not end all balancing.
 */
export async function readLockedNode(
  proxmox: Pick<ProxmoxCluster, 'readRebootLock'>,
  { pools, proxmoxTime }: Pick<Inventory, 'pools' | 'proxmoxTime'>,
  signal: AbortSignal,
): Promise<LockedNode | undefined> {
  if (!pools.includes(REBOOT_POOL)) return undefined;
  const holder = parseLock((await proxmox.readRebootLock(signal)) ?? '');
  if (!holder || proxmoxTime - Date.parse(holder.time) > LEASE_TIMEOUT_MS) return undefined;
  return { name: holder.node, by: holder.name };
}
