import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { createRandom } from '../../../src/lib/random.ts';
import { container, HA, ON_ZFS, ordinaryCluster, vm } from '../maintenance/ordinary-clusters.ts';
import { createDice } from '../soak/dice.ts';
import { drawHarshness, type Harshness } from './harshness.ts';

export interface SteadyCluster {
  /** What kind of cluster it is, for a test's title. */
  readonly title: string;
  readonly scenario: ScenarioDocument;
  /** The guests that a default policy may not move: containers, and VMs with local disks. */
  readonly fixedVmids: readonly number[];
  /** Whether Proxmox reports what a VM needs on a target. Version 8 does not, and no version does with KSM. */
  readonly reportsVmMemory: boolean;
}

/** The guests' sizes in GiB, and those of the nodes that have them. */
const GUESTS = {
  equal: { sizes: [8], nodes: [32, 64, 96] },
  mixed: { sizes: [1, 2, 4, 4, 8], nodes: [32, 64] },
  large: { sizes: [4, 8, 12], nodes: [32, 48] },
} as const;
const FULLEST = 0.88;
const HOST_GIB = 2;
const QEMU_GIB = 1 / 16;

/** The node with the large VM, which is neither the busy nor the overfull one. */
const LARGE_VM_NODE = 'pve2';
const LARGE_VM_USE = 0.92;
/** Scales the memory of all other guests, so that the large VM fits on other nodes too. */
const BESIDE_LARGE_VM = 0.3;

function hostGibOf(gib: number, usedGib: number): number {
  return usedGib + QEMU_GIB + 0.01 * gib;
}

/**
 * Returns a random small cluster whose load never changes. Consecutive seeds go through all kinds of cluster.
 * With `MILD`, a seed keeps its cluster when `drawHarshness` gets further lots.
 */
export function steadyCluster(seed: number, harshness: Harshness = drawHarshness(seed)): SteadyCluster {
  const { pageCacheShare, threadsPerCore, loadPerBusyCpu, extraAddressSpaceGib, largeVmShare } = harshness;
  const random = createRandom(seed);
  const { pick, between } = createDice(random);
  const version = seed % 2 === 0 ? '8.4' : '9.2';
  const kind = (['equal', 'mixed', 'large'] as const)[seed % 3] ?? 'equal';
  const isFull = Math.floor(seed / 6) % 2 === 1;
  const hasHa = random() < 0.4;
  const ksmShare = !isFull && random() < 0.25 ? 0.2 : 0;
  const [count, cpus, nodeGib] = [pick([3, 3, 3, 4]), pick([8, 16]), pick(GUESTS[kind].nodes)];
  const busyCount = pick(isFull ? [2, 2, 3] : [0, 0, 1, 2]);
  const equalUse = between(0.6, 0.95);
  const guests: GuestDocument[] = [];
  const fixedVmids: number[] = [];
  const overfullShare = isFull ? undefined : harshness.overfullShare;
  const addressSpace = { extraAddressSpace: `${extraAddressSpaceGib}Gi` };
  const names = Array.from({ length: count }, (_, at) => `pve${at + 1}`);
  const nodes = names.map((node) => {
    const drawnShare = between(isFull ? FULLEST - 0.02 : 0.25, FULLEST);
    const share = largeVmShare !== undefined && !isFull ? BESIDE_LARGE_VM * drawnShare : drawnShare;
    const ownShare = node === 'pve1' ? overfullShare : undefined;
    let leftGib = nodeGib * (ownShare ?? share) - HOST_GIB;
    if (node === LARGE_VM_NODE && largeVmShare !== undefined) {
      // A full cluster's node has no room to spare, so there the large VM replaces other guests.
      const gib = Math.round(largeVmShare * nodeGib);
      const demand = { cpu: 0.3, memory: `${Math.round(LARGE_VM_USE * gib * 1024)}Mi` };
      guests.push(vm(100 + guests.length, node, gib, { cpus: 4, demand, ...addressSpace, ...(hasHa && HA) }));
      leftGib =
        Math.min(leftGib + (isFull ? 0 : gib), FULLEST * nodeGib - HOST_GIB) -
        hostGibOf(gib, LARGE_VM_USE * gib);
    }
    for (let misses = 0; misses < 4;) {
      const gib = pick(GUESTS[kind].sizes);
      const usedGib = gib * (kind === 'equal' ? equalUse : between(0.5, 0.95));
      const hostGib = hostGibOf(gib, usedGib);
      if (hostGib > leftGib) {
        misses += 1;
        continue;
      }
      leftGib -= hostGib;
      const vmid = 100 + guests.length;
      const isBusy = node === 'pve1' && guests.length < busyCount;
      const cores = isBusy ? cpus * between(0.45, 0.6) : kind === 'equal' ? 0.15 : between(0.02, 0.3);
      const own = {
        ...addressSpace,
        cpus: isBusy ? cpus : 2,
        demand: { cpu: cores, memory: `${Math.round(usedGib * 1024)}Mi` },
      };
      const isFixed = kind === 'mixed' && !isBusy && random() < 0.35;
      if (isFixed) fixedVmids.push(vmid);
      if (isFixed) guests.push(pick([vm, container])(vmid, node, gib, { ...own, ...ON_ZFS }));
      else guests.push(vm(vmid, node, gib, { ...own, ...(hasHa && HA) }));
    }
    // On a full node, Proxmox and its storage use what no further guest fits into.
    const restGib = isFull || ownShare !== undefined ? leftGib : 0;
    const base = { memory: `${Math.round(1024 * (HOST_GIB + restGib))}Mi` };
    const harsh = { cores: cpus / threadsPerCore, loadPerBusyCpu, pageCacheShare };
    return { name: node, cpus, memory: `${nodeGib}Gi`, base, ksmShare, ...harsh };
  });
  const traits = [
    isFull && 'full',
    hasHa && 'HA',
    ksmShare > 0 && 'KSM',
    busyCount > 0 && `${busyCount} busy`,
    overfullShare !== undefined && 'an overfull node',
    largeVmShare !== undefined && 'a large VM',
    pageCacheShare > 0.5 && 'a full page cache',
    threadsPerCore === 1 && 'one thread a core',
    loadPerBusyCpu > 1 && 'a high load average',
    version === '8.4' && extraAddressSpaceGib > 0 && 'a large address space',
  ];
  return {
    title: [`PVE ${version}`, `${count} × ${nodeGib} GiB`, `${kind} guests`, ...traits.filter(Boolean)].join(
      ', ',
    ),
    scenario: ordinaryCluster(guests, { cluster: { name: 'lab', version }, nodes, taskRetention: 1_000 }),
    fixedVmids,
    reportsVmMemory: version !== '8.4' && ksmShare === 0,
  };
}
