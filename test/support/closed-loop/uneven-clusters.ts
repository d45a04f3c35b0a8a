import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import { nodes, ordinaryCluster, vm } from '../maintenance/ordinary-clusters.ts';

/** Clusters that no migration can make even. */

/** Four equal VMs on three equal nodes with Proxmox VE 8, which does not report what a VM needs on a target. */
export function equalVms(extraAddressSpace = '0'): ScenarioDocument {
  const own = { cpus: 4, demand: { cpu: 0.3, memory: '7Gi' }, extraAddressSpace };
  const guests = ['pve1', 'pve2', 'pve3', 'pve1'].map((node, at) => vm(101 + at, node, 8, own));
  return ordinaryCluster(guests, { cluster: { name: 'lab', version: '8.4' }, nodes: nodes(3, 8, '32Gi') });
}

/** Three nodes of 64 GiB with Proxmox VE 8, whose first has the VM 100 of 40 GiB and two small VMs. */
export function largeVm(extraAddressSpace: string): ScenarioDocument {
  const small = [101, 102].map((vmid) =>
    vm(vmid, 'pve1', 4, { demand: { cpu: 0.1, memory: '3Gi' }, extraAddressSpace }),
  );
  const large = vm(100, 'pve1', 40, { cpus: 4, demand: { cpu: 0.3, memory: '36Gi' }, extraAddressSpace });
  return ordinaryCluster([large, ...small], { cluster: { name: 'lab', version: '8.4' } });
}

/** Like `largeVm`, but the large VM has a node to itself, and could change places with the only VM of pve1. */
export function largeVmAlone(extraAddressSpace: string): ScenarioDocument {
  const using = (cpu: number, memory: string) => ({ demand: { cpu, memory }, extraAddressSpace });
  const guests = [
    vm(100, 'pve2', 40, { cpus: 4, ...using(0.3, '39Gi') }),
    vm(101, 'pve3', 2, using(0.05, '1807Mi')),
    vm(102, 'pve1', 4, using(0.2, '2576Mi')),
    vm(103, 'pve3', 2, using(0.14, '1681Mi')),
  ];
  return ordinaryCluster(guests, { cluster: { name: 'lab', version: '8.4' } });
}

/** Even memory, and one VM that always uses this many of its node's 16 CPUs. */
export function oneBusyVm(busyCpus = 7.5): ScenarioDocument {
  const guests = Array.from({ length: 12 }, (_, at) => {
    const own = at === 0 && { name: 'recorder', cpus: 16, demand: { cpu: busyCpus, memory: '7Gi' } };
    return vm(100 + at, `pve${1 + Math.floor(at / 4)}`, 8, { demand: { cpu: 0.1, memory: '7Gi' }, ...own });
  });
  return ordinaryCluster(guests);
}
