import { isListed } from '../balancing/model/cluster.ts';
import { ifNodeResponds } from '../lib/local-error.ts';
import type { Inventory } from '../proxmox/inventory/inventory.ts';
import type { MigrationContext } from './migration-context.ts';

/**
 * Whether a guest is deleted. The inventory alone cannot prove that, because it also omits hidden guests.
 *
 * @param isVisible Whether the credentials are known to see this VMID. By default, they have to see all guests.
 */
export async function readIsDeleted(
  { proxmox, signal }: Pick<MigrationContext, 'proxmox' | 'signal'>,
  { cluster, quorate }: Inventory,
  vmid: number,
  isVisible?: boolean,
): Promise<boolean> {
  if (isListed(cluster, vmid)) return false;
  return isVisible ?? (quorate && (await proxmox.seesAllGuests(signal)));
}

/** Returns those of the VMIDs whose guests are known to be deleted. It asks Proxmox only if a guest is missing. */
export async function readDeletedVmids(
  context: Pick<MigrationContext, 'proxmox' | 'signal'>,
  inventory: Inventory,
  vmids: readonly number[],
): Promise<readonly number[]> {
  const missingVmids = vmids.filter((vmid) => !isListed(inventory.cluster, vmid));
  const [first] = missingVmids;
  const areDeleted = first !== undefined && (await ifNodeResponds(readIsDeleted(context, inventory, first)));
  return areDeleted ? missingVmids : [];
}
