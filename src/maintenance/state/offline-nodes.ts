import type { NodeMaintenanceSpec } from '../../api/generated/node-maintenance.ts';
import { matchesAnyGlob } from '../../lib/text/glob.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';

export function isOffline(node: string, { cluster }: Inventory): boolean {
  return cluster.nodes.some(({ name, availability }) => name === node && availability === 'Offline');
}

/** Whether the node is offline and `nodesThatMayBeOff` allows that. */
export function isAllowedOffline(spec: NodeMaintenanceSpec, node: string, inventory: Inventory): boolean {
  return isOffline(node, inventory) && matchesAnyGlob(spec.nodesThatMayBeOff ?? [], node);
}
