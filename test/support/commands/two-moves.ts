import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';

function vm(vmid: number, node: string) {
  const demand = { cpu: 1, memory: '6Gi' };
  return { vmid, node, type: 'qemu', name: `vm-${vmid}`, cpus: 2, memory: '8Gi', demand } as const;
}

/** A cluster whose default plan moves two VMs off pve1, in two rounds. */
export const TWO_MOVES = {
  nodes: ['pve1', 'pve2', 'pve3'].map((name) => ({ name, cpus: 16, memory: '64Gi' })),
  guests: [
    ...[100, 101, 102, 103, 104, 105].map((vmid) => vm(vmid, 'pve1')),
    vm(200, 'pve2'),
    vm(300, 'pve3'),
  ],
} satisfies Partial<ScenarioDocument>;
