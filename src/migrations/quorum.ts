import { OperatorError } from '../lib/errors.ts';
import type { Inventory } from '../proxmox/inventory/inventory.ts';
import type { MigrationContext } from './migration-context.ts';

/** Reads the inventory before acting on the cluster. Throws NotQuorate if the cluster has no quorum. */
export async function readQuorateInventory(context: MigrationContext): Promise<Inventory> {
  const inventory = await context.readInventory(context.signal, context.ended);
  if (!inventory.quorate) throw notQuorate();
  return inventory;
}

export function notQuorate(): OperatorError {
  return new OperatorError(
    'NotQuorate',
    'The Proxmox cluster has no quorum, so nothing migrates: bring its nodes back. `pvecm status` shows more',
  );
}
