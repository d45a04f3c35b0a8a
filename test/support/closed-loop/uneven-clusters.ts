import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import { nodes, ordinaryCluster, vm } from '../maintenance/ordinary-clusters.ts';

/** Clusters that no migration can make more even. */

/** Four equal VMs on three equal nodes with Proxmox VE 8, which does not report what a VM needs on a target. */
export function equalVms(): ScenarioDocument {
  const own = { cpus: 4, demand: { cpu: 0.3, memory: '7Gi' } };
  const guests = ['pve1', 'pve2', 'pve3', 'pve1'].map((node, at) => vm(101 + at, node, 8, own));
  return ordinaryCluster(guests, { cluster: { name: 'lab', version: '8.4' }, nodes: nodes(3, 8, '32Gi') });
}

/** Even memory, and one VM that always uses this many of its node's 16 CPUs. */
export function oneBusyVm(busyCpus = 7.5): ScenarioDocument {
  const guests = Array.from({ length: 12 }, (_, at) => {
    const own = at === 0 && { name: 'recorder', cpus: 16, demand: { cpu: busyCpus, memory: '7Gi' } };
    return vm(100 + at, `pve${1 + Math.floor(at / 4)}`, 8, { demand: { cpu: 0.1, memory: '7Gi' }, ...own });
  });
  return ordinaryCluster(guests);
}
