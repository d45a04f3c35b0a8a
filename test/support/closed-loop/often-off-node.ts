import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import { ordinaryCluster, vm } from '../maintenance/ordinary-clusters.ts';

/** Returns three nodes of 64 GiB with so many VMs of 8 GiB, which start with their node. */
export function besideOftenOffNode(counts: readonly number[] = [5, 5, 1]): ScenarioDocument {
  const traits = { demand: { cpu: 0.1, memory: '7600Mi' }, config: { onboot: 1 } };
  const guests = counts.flatMap((length, node) =>
    Array.from({ length }, (_, at) => vm(100 * (node + 1) + at, `pve${node + 1}`, 8, traits)),
  );
  return ordinaryCluster(guests);
}
