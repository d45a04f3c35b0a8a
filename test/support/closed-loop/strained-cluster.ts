import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { sum, sumBy } from '../../../src/lib/collections.ts';
import { createRandom } from '../../../src/lib/random.ts';
import { nodes, ordinaryCluster, vm } from '../maintenance/ordinary-clusters.ts';
import { createDice } from '../soak/dice.ts';
import { type BalancedCluster, CONTROL_PLANE_TAG } from './balanced-cluster.ts';

type Range = readonly [number, number];
type Use = { readonly memory: Range; readonly cpu: Range };

const FULL_AND_QUIET: Use = { memory: [0.84, 0.865], cpu: [0.05, 0.2] };
const FIRST_NODES: readonly (Use & { readonly title: string })[] = [
  { title: 'full nodes, of which one is out of CPU', memory: [0.84, 0.865], cpu: [1.02, 1.12] },
  { title: 'a busy node with free memory beside full, quiet nodes', memory: [0.3, 0.3], cpu: [0.91, 0.94] },
];
const [NODE_GIB, NODE_CPUS, HOST_GIB] = [128, 32, 2];

/**
 * Returns a cluster in which no busy guest of pve1 fits on another node. Each of the first three nodes has a control-plane
 * VM, which is either busy, or the lightest guest.
 */
export function strainedCluster(seed: number) {
  const { pick, between } = createDice(createRandom(seed));
  const first = FIRST_NODES[seed % FIRST_NODES.length] as (typeof FIRST_NODES)[number];
  const hosts = nodes(pick([3, 3, 4]), NODE_CPUS, `${NODE_GIB}Gi`);
  const guests = hosts.flatMap(({ name }, position): readonly GuestDocument[] => {
    const { memory, cpu } = position === 0 ? first : FULL_AND_QUIET;
    const wantedGib = NODE_GIB * between(...memory) - HOST_GIB;
    const sizes = [3];
    while (sum(sizes) < wantedGib) sizes.push(sizes.length % 2 === 1 ? pick([9, 10]) : pick([4, 6]));
    const fill = (wantedGib - sizes.length / 16) / sum(sizes) - 0.01;
    const drawn = sizes.map((gib, at) => ({ gib, part: at % 2 === 1 ? between(0.6, 1.4) : 0.02 }));
    const cpusPerPart = (NODE_CPUS * between(...cpu)) / sumBy(drawn, ({ part }) => part);
    const controlPlane = position < 3 ? pick([0, 1]) : undefined;
    return drawn.map(({ gib, part }, at) =>
      vm(100 * (position + 1) + at, name, gib, {
        cpus: Math.max(2, Math.ceil(1.1 * part * cpusPerPart)),
        demand: { cpu: part * cpusPerPart, memory: `${Math.round(gib * fill * 1024)}Mi` },
        tags: at === controlPlane ? [CONTROL_PLANE_TAG] : [],
      }),
    );
  });
  return { title: first.title, scenario: ordinaryCluster(guests, { nodes: hosts, taskRetention: 1_000 }) };
}

/** Names each migration that has taken a control-plane VM to the node of another. */
export function colocatedControlPlanes({ startedMigrations, proxmox }: BalancedCluster): readonly string[] {
  const isControlPlane = ({ vmid }: { vmid: number }) =>
    proxmox.cluster.guests.get(vmid)?.tags.includes(CONTROL_PLANE_TAG) === true;
  return startedMigrations
    .filter((migration) => isControlPlane(migration) && migration.target.guests.some(isControlPlane))
    .map(({ vmid, target }) => `${vmid} joined a control-plane VM on ${target.name}`);
}
