import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { container, nodes, ordinaryCluster, vm } from '../maintenance/ordinary-clusters.ts';
import type { BalancedCluster } from './balanced-cluster.ts';

export const BUSY = [100, 101];

function guest(kind: typeof vm, vmid: number, node: string, gib: number, more: Partial<GuestDocument> = {}) {
  const cpu = BUSY.includes(vmid) ? 8 : 0.1;
  return kind(vmid, node, gib, { cpus: 8, demand: { cpu, memory: `${gib}Gi` }, ...more });
}

/**
 * Three nodes of 100 GiB that are 87 % full. The two busy guests saturate pve1, and only the quiet ones can take their
 * place: 102, 104 and so on from pve2, and 103, 105 and so on from pve3. The rest of the memory belongs to the
 * containers 201 to 203, which fit nowhere else.
 */
export function fullCluster({
  kind = vm,
  vmGib = 8,
  quietPerNode = 1,
  memoryOfContainers = (gib: number, _node: string): unknown => `${gib}Gi`,
} = {}): ScenarioDocument {
  const quietFrom = (first: number) => Array.from({ length: quietPerNode }, (_, at) => first + 2 * at);
  const guests = [BUSY, quietFrom(102), quietFrom(103)].flatMap((vmids, at) => {
    const node = `pve${at + 1}`;
    const memory = memoryOfContainers(85 - vmids.length * vmGib, node) as string;
    return [
      ...vmids.map((vmid) => guest(kind, vmid, node, vmGib)),
      guest(container, 201 + at, node, 100, { demand: { cpu: 0.1, memory } }),
    ];
  });
  return ordinaryCluster(guests, { nodes: nodes(3, 16, '100Gi') });
}

export const moves = (world: BalancedCluster) =>
  world.migrations().map(({ vmid, target, exitStatus }) => `${vmid} to ${target}: ${exitStatus}`);

export const highest = (world: BalancedCluster, resource: 'cpu' | 'memory') =>
  Math.max(...world.nodes().map((node) => node[resource]));
