import { abbreviateList } from '../../lib/text/listing.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import type { MaintenanceContext } from '../state/maintenance-context.ts';

/** A drain follows a boot only in order to start guests. It names those that it cannot start, and goes on. */

const MAX_NAMED_GUESTS = 24;

/** Whether the credentials may start any of the guests. HA starts its own guests. */
export async function mayStartAny(
  { proxmox, signal }: MaintenanceContext,
  vmids: readonly number[],
  { cluster }: Inventory,
): Promise<boolean> {
  for (const vmid of vmids) {
    const isManaged = cluster.guests.some((guest) => guest.vmid === vmid && guest.ha);
    if (!isManaged && (await proxmox.mayStartGuest(vmid, signal))) return true;
  }
  return false;
}

/** Names the guests that are not known to run. The commands name no node, because the drain may move the guests. */
export async function reportUnstarted(
  { record, announce }: MaintenanceContext,
  { node, guests = [] }: { readonly node: string; readonly guests?: readonly number[] },
  cause: string,
  { cluster }: Inventory,
): Promise<void> {
  // Just after a boot, a guest's status may still be the one from before.
  const commands = cluster.guests
    .filter(
      ({ vmid, ha, status }) =>
        guests.includes(vmid) && !ha && (status !== 'running' || !record.status.reboot),
    )
    .map(({ vmid, type }) => `\`${type === 'lxc' ? 'pct' : 'qm'} start ${vmid}\``);
  if (commands.length === 0) return;
  const message = `Guests went down with ${node}, and the drain could not start them. If one is still down, start it on the node that has it now: ${abbreviateList(commands, MAX_NAMED_GUESTS)}. ${cause}`;
  await record.storeConditions([
    { type: 'GuestsInterrupted', status: 'True', reason: 'NodeUnavailable', message },
  ]);
  announce.leftDown(message);
}
