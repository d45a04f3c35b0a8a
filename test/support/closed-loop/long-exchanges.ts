import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import { ordinaryCluster, vm } from '../maintenance/ordinary-clusters.ts';

/** For each node, the GiB of its VMs. The first two VMs of pve1 want all its CPUs, and the others are nearly idle. */
type NodeSizes = readonly (readonly number[])[];

/** Full clusters, by the number of migrations that suffice to relieve pve1 within 92% memory. */
export const LONG_EXCHANGES: Readonly<Record<3 | 4 | 5, NodeSizes>> = {
  3: [
    [16, 16, 12, 12, 32, 8, 4, 4, 4],
    [12, 16, 8, 8, 16, 6, 8, 16, 16, 2],
    [2, 12, 4, 4, 6, 12, 12, 16, 16, 4, 16, 4],
  ],
  4: [
    [24, 20, 4, 6, 32, 12, 6, 4],
    [2, 8, 4, 16, 32, 8, 8, 8, 6, 16, 2],
    [8, 12, 16, 8, 16, 12, 12, 8, 4, 2, 4, 6, 2],
  ],
  5: [
    [24, 20, 16, 12, 2, 12, 4, 2, 16, 4],
    [8, 16, 6, 8, 16, 8, 12, 4, 2, 6, 2, 2, 16, 2, 2],
    [8, 4, 16, 8, 8, 4, 16, 16, 8, 16, 6],
    [16, 8, 6, 16, 4, 6, 16, 4, 32, 4],
  ],
};

/** Returns nodes of 16 CPUs and 128 GiB. The VMIDs begin at 100 on pve1, at 200 on pve2, and so on. */
export function longExchangeCluster(sizes: NodeSizes): ScenarioDocument {
  const guests = sizes.flatMap((vms, node) =>
    vms.map((gib, position) => {
      const isBusy = node === 0 && position < 2;
      const demand = { cpu: isBusy ? 8 : 0.15, memory: `${Math.round(0.95 * 1024 * gib)}Mi` };
      return vm(100 * (node + 1) + position, `pve${node + 1}`, gib, { cpus: isBusy ? 8 : 2, demand });
    }),
  );
  const nodes = sizes.map((_, node) => ({
    name: `pve${node + 1}`,
    cpus: 16,
    memory: '128Gi',
    base: { cpu: 0, memory: '2Gi' },
  }));
  const { judge: _, ...scenario } = ordinaryCluster(guests, { nodes });
  return scenario;
}
