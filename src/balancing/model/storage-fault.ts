import { abbreviateList } from '../../lib/text/listing.ts';
import type { Guest } from './cluster.ts';
import type { StorageFault } from './guest-examination.ts';

/** Each state as a phrase, and what ends it. */
const STATES: Readonly<Record<StorageFault['state'], readonly [fact: string, remedy: string]>> = {
  Disabled: ['is disabled', 'enable it'],
  Deleted: ['does not exist', 'add it again'],
  DisabledOrDeleted: ['is disabled or deleted', 'restore it'],
  NotOnNode: ['is not enabled on its node', 'enable it there'],
};

/** Whether an attached volume is on the storage, so that the guest could not start again either. */
export function preventsStart({ keys }: StorageFault): boolean {
  return keys.some((key) => !key.startsWith('unused'));
}

/** Proxmox removes an unused disk only from a storage that it can use, or a VM's disk from a deleted one. */
export function describeStorageFault(fault: StorageFault, type: Guest['type']): string {
  const [fact, remedy] = STATES[fault.state];
  const disks = abbreviateList(fault.keys);
  const cause = `storage '${fault.storage}', which holds its ${disks || 'snapshot or pending change'}, ${fact}`;
  if (disks === '' || preventsStart(fault))
    return `${cause}: ${remedy}, or remove what is on it from the guest`;
  const removal = `remove ${disks} from ${type === 'qemu' ? 'the VM' : "the container's file in /etc/pve/lxc"}`;
  if (fault.state === 'Deleted') return `${cause}: ${removal}`;
  const working = `${remedy}, and then remove ${disks} if you no longer need that data`;
  // A storage that is not enabled on this node serves other nodes, so it must not be deleted.
  if (fault.state === 'NotOnNode') return `${cause}: ${working}`;
  return `${cause}: ${working}; if the storage is gone for good, delete its entry in Proxmox instead, and ${removal}`;
}
