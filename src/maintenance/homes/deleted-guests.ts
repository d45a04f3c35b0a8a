import { ifNodeResponds } from '../../lib/local-error.ts';
import { readDeletedVmids } from '../../migrations/deleted-guest.ts';
import { movedGuests } from '../../migrations/record/companions.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import type { MaintenanceContext } from '../state/maintenance-context.ts';
import { isOffline } from '../state/offline-nodes.ts';
import { filterHomes, homesOf, updateHomes } from './guest-homes.ts';

/**
 * Forgets the homes of deleted guests. Proxmox offers a free VMID for the next new guest, which a return would
 * otherwise migrate to the deleted guest's home. It makes requests only if a guest is missing or looks different.
 */
export async function forgetDeletedGuests(context: MaintenanceContext, inventory: Inventory): Promise<void> {
  const { record } = context;
  const vmids = [...homesOf(record.status).keys()];
  if (!inventory.quorate || vmids.length === 0) return;
  const deletedVmids = [
    ...(await findReplaced(context, vmids, inventory)),
    ...(await readDeletedVmids(context, inventory, vmids)),
  ];
  if (deletedVmids.length > 0)
    await record.store(
      updateHomes((homes) => filterHomes(homes, ({ vmid }) => !deletedVmids.includes(vmid))),
    );
}

/** Finds the VMIDs that were reused between two reads. Only a deletion's task tells a new guest from a renamed one. */
async function findReplaced(
  { record, proxmox, signal }: MaintenanceContext,
  vmids: readonly number[],
  inventory: Inventory,
): Promise<readonly number[]> {
  const lastMoves = new Map(
    (record.status.history ?? [])
      .toReversed()
      .flatMap((entry) => movedGuests(entry).map((moved) => [moved.vmid, { entry, moved }] as const)),
  );
  const replacedVmids: number[] = [];
  // Proxmox lists a guest without its name while the guest's node sends no statistics.
  const namedGuests = inventory.cluster.guests.filter(({ status }) => status !== 'unknown');
  for (const { vmid, type, name } of namedGuests) {
    const lastMove = lastMoves.get(vmid);
    if (!lastMove || !vmids.includes(vmid) || (lastMove.moved.type === type && lastMove.moved.name === name))
      continue;
    const { target, endTime } = lastMove.entry;
    if (isOffline(target, inventory)) continue;
    if (await ifNodeResponds(proxmox.wasDeleted({ vmid, type, node: target }, Date.parse(endTime), signal)))
      replacedVmids.push(vmid);
  }
  return replacedVmids;
}
