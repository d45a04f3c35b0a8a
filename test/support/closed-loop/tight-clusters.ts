import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import { container, nodes, ON_ZFS, ordinaryCluster, vm } from '../maintenance/ordinary-clusters.ts';

/** Clusters of three nodes on which memory decides what the default policy may do. */

/** The guests of one node: how many, their size and use in GiB, and the busy CPUs of each. */
interface EqualGuests {
  readonly count: number;
  readonly gib: number;
  readonly usedGib: number;
  readonly cpu: number;
}

type NodeTraits = Partial<ScenarioDocument['nodes'][number]>;

const using = (cpu: number, usedGib: number) => ({
  demand: { cpu, memory: `${Math.round(1024 * usedGib)}Mi` },
});

/** pve1 has the `first` guests, and each other node has the `others`. A VMID's first digit is the guest's node. */
function threeNodes(traits: NodeTraits, first: EqualGuests, others: EqualGuests): ScenarioDocument {
  const guests = [first, others, others].flatMap(({ count, gib, usedGib, cpu }, node) =>
    Array.from({ length: count }, (_, at) =>
      vm(100 * (node + 1) + at, `pve${node + 1}`, gib, using(cpu, usedGib)),
    ),
  );
  return ordinaryCluster(guests, { nodes: nodes(3, 8, '32Gi').map((node) => ({ ...node, ...traits })) });
}

const SMALL = { gib: 4, usedGib: 3.9, cpu: 0.1 };
const MEDIUM = { count: 4, gib: 6, usedGib: 5.6 };

/** On the emptier nodes, the page cache leaves about 1 GiB of `memory.free`. */
export const FULL_PAGE_CACHES: Readonly<Record<string, ScenarioDocument>> = {
  'a node at 92 % beside two at 35 %': threeNodes(
    { cpus: 16, memory: '62Gi', pageCacheShare: 0.97 },
    { count: 7, gib: 8, usedGib: 7.75, cpu: 0.15 },
    { ...SMALL, count: 5 },
  ),
  'a node at 94 % beside two at 31 %': threeNodes(
    { pageCacheShare: 0.95 },
    { ...SMALL, count: 7 },
    { ...SMALL, count: 2 },
  ),
};

function unequalGuests(): ScenarioDocument {
  const sized = (vmid: number, node: string, gib: number, cpu: number) =>
    vm(vmid, node, gib, { cpus: 4, ...using(cpu, 0.9 * gib) });
  const guests = [
    sized(100, 'pve1', 8, 0.1),
    ...[3, 2.5, 1.2, 0.4].map((cpu, at) => sized(101 + at, 'pve1', 4, cpu)),
    ...[14, 13].map((gib, at) => sized(200 + at, 'pve2', gib, 0.4)),
    ...[5, 14, 8].map((gib, at) => sized(300 + at, 'pve3', gib, 0.4)),
  ];
  return ordinaryCluster(guests, { nodes: nodes(3, 8, '32Gi') });
}

/** The load average of pve1 exceeds its cores, and any of its guests would take another node to 95 % memory or more. */
export const TIGHT_TARGETS: Readonly<Record<string, ScenarioDocument>> = {
  'nodes at 79 %, and a load average of twice the busy CPUs': threeNodes(
    { memory: '31Gi', base: { memory: '1.5Gi' }, loadPerBusyCpu: 1.9 },
    { ...MEDIUM, cpu: 0.85 },
    { ...MEDIUM, cpu: 0.15 },
  ),
  'nodes at 84 %': threeNodes(
    { base: { memory: '3Gi' } },
    { ...SMALL, count: 6, cpu: 0.9 },
    { ...SMALL, count: 6 },
  ),
  'a busy node at 76 % beside two at 83 %': unequalGuests(),
};

/**
 * Nodes of 16 GiB without shared storage, at 95, 80 and 84 % memory. Each has a large VM, a container such as 101, and
 * a small VM such as 102.
 */
export function smallLocalNodes(): ScenarioDocument {
  const guests = [10.9, 8.5, 9.2].flatMap((largeGib, at) => {
    const [vmid, node] = [100 * (at + 1), `pve${at + 1}`];
    return [
      vm(vmid, node, 11, { ...ON_ZFS, ...using(0.2, largeGib) }),
      container(vmid + 1, node, 2, { ...ON_ZFS, ...using(0.05, 0.9) }),
      vm(vmid + 2, node, 2, { ...ON_ZFS, ...using(0.1, 1.1) }),
    ];
  });
  return ordinaryCluster(guests, { nodes: nodes(3, 4, '16Gi') });
}
