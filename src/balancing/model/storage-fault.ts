import { abbreviateList } from '../../lib/text/listing.ts';
import type { Guest } from './cluster.ts';
import type { StorageFault } from './guest-examination.ts';

/** Each state as a phrase, and what ends it. */
const STATES: Readonly<Record<StorageFault['state'], readonly [fact: string, remedy: string]>> = {
  Disabled: ['is disabled', 'Enable the storage'],
  Deleted: ['does not exist', 'Add the storage again'],
  DisabledOrDeleted: ['is disabled or deleted', 'Restore the storage'],
  NotOnNode: ['is not enabled on its node', 'Enable the storage there'],
};

/** Whether an attached volume is on the storage, so that the guest could not start again either. */
export function preventsStart({ keys }: StorageFault): boolean {
  return keys.some((key) => !key.startsWith('unused'));
}

/** Proxmox removes an unused disk only from a storage that it can use, or a VM's disk from a deleted one. */
export function describeStorageFault(fault: StorageFault, type: Guest['type']): string {
  const [fact, remedy] = STATES[fault.state];
  const disks = abbreviateList(fault.keys);
  const cause = `its ${disks || 'snapshot or pending change'} ${fault.keys.length > 1 ? 'are' : 'is'} on storage '${fault.storage}', which ${fact}`;
  if (disks === '' || preventsStart(fault))
    return `${cause}. ${remedy}, or, if you no longer need its data, remove what is on it from the guest`;
  const removal = `remove ${disks} from ${type === 'qemu' ? 'the VM' : "the container's file in /etc/pve/lxc"}`;
  if (fault.state === 'Deleted') return `${cause}, so ${removal}`;
  const working = `${remedy}, and then remove ${disks} if you no longer need that data`;
  // A storage that is not enabled on this node serves other nodes, so it must not be deleted.
  if (fault.state === 'NotOnNode') return `${cause}. ${working}`;
  return `${cause}. ${working}. If the storage is gone for good, delete the storage in Proxmox, and then ${removal}`;
}
