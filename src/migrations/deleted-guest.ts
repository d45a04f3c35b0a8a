import { isListed } from '../balancing/model/cluster.ts';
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
