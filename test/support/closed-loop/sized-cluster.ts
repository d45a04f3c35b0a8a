import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { nodes, ordinaryCluster, vm } from '../maintenance/ordinary-clusters.ts';

/** Returns VMs of 4 GiB that hold nearly all of their memory. */
export function warmVms(node: number, count: number, traits: Partial<GuestDocument> = {}): GuestDocument[] {
  return Array.from({ length: count }, (_, at) =>
    vm(100 * node + at + 1, `pve${node}`, 4, { demand: { cpu: 0.2, memory: '3950Mi' }, ...traits }),
  );
}

/** Returns three nodes of 64 GiB, each of which uses `hostMemory` itself. */
export function sizedCluster(guests: readonly GuestDocument[], hostMemory = '2Gi'): ScenarioDocument {
  const hosts = nodes(3, 16, '64Gi').map((node) => ({ ...node, base: { cpu: 0.1, memory: hostMemory } }));
  const { judge: _, ...scenario } = ordinaryCluster(guests, { nodes: hosts });
  return scenario;
}

/** Returns an even cluster in which the Windows VM 100 holds 24 GiB of pve1, and no further VM fits beside it. */
export function withWindowsVm(traits: Partial<GuestDocument> = {}): ScenarioDocument {
  const windows = vm(100, 'pve1', 24, { name: 'windows', config: { ostype: 'win11' }, ...traits });
  return sizedCluster([
    windows,
    vm(199, 'pve1', 12, { demand: { cpu: 0.2, memory: '4Gi' }, uptime: '1s' }),
    ...warmVms(1, 6),
    ...warmVms(2, 13),
    ...warmVms(3, 13),
  ]);
}
