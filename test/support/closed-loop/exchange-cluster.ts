import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import { ordinaryCluster, vm } from '../maintenance/ordinary-clusters.ts';

/** For each node, its VMs with the GiB that they use and their busy CPUs. */
type NodeLoads = readonly (readonly (readonly [number, number])[])[];

/** Full clusters in which pve1 wants 108% of its CPUs, and only an exchange of guests relieves it. */
// biome-ignore format: Each line is one cluster.
export const EXCHANGES: Readonly<Record<'tight' | 'even', NodeLoads>> = {
  tight: [[[43, 12.5], [7.5, 4.5]], [[44.5, 1], [3.5, 0.4], [3.5, 0.4]], [[51, 2]]],
  even: [[[40, 12.5], [5, 3.2], [5, 1.3]], [[47, 1], [3.5, 0.4], [3.5, 0.4]], [[46, 1], [4, 0.4], [4, 0.4]]],
};

/** Returns three nodes of 16 CPUs and 64 GiB. The VMIDs begin at 100 on pve1, at 200 on pve2, and so on. */
export function exchangeCluster(nodes: NodeLoads): ScenarioDocument {
  const guests = nodes.flatMap((vms, node) =>
    vms.map(([gib, cpu], position) =>
      vm(100 * (node + 1) + position, `pve${node + 1}`, gib, {
        cpus: Math.max(2, Math.ceil(cpu)),
        demand: { cpu, memory: `${gib * 1024}Mi` },
      }),
    ),
  );
  const { judge: _, ...scenario } = ordinaryCluster(guests);
  return scenario;
}
