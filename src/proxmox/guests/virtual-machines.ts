import { clusterResources, guestResource } from '../responses/cluster-resources.ts';
import type { BoundReader } from '../responses/reader.ts';
import { matches } from '../responses/schema.ts';

/** A virtual machine and its current node. */
export type VirtualMachine = Awaited<ReturnType<typeof readVirtualMachines>>[number];

/** Lists all VMs except templates. After a migration, Proxmox reports the VM's new node within moments. */
export async function readVirtualMachines(reader: BoundReader) {
  const { data } = await reader.read(clusterResources, '/cluster/resources', { type: 'vm' });
  return data.flatMap((entry) => {
    if (!matches(guestResource, entry) || entry.type !== 'qemu' || entry.template) return [];
    const { vmid, name = '', node, status } = entry;
    return [{ vmid, name, node, isRunning: status === 'running' }];
  });
}
