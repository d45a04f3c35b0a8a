import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import type { StoredPolicy } from '../../../src/resources/kinds.ts';
import { nodes, ordinaryCluster, vm } from '../maintenance/ordinary-clusters.ts';
import { balancedClusters, MINUTE_MS } from './balanced-cluster.ts';

/** A VM's configured GiB, the GiB that it uses, and its busy CPUs. */
type Size = readonly [number, number, number];

/** Returns equal VMs of 4 GiB. */
export function smallVms(count: number, busyCpus = 0.2): readonly Size[] {
  return Array.from({ length: count }, () => [4, 3.9, busyCpus]);
}

/** Returns nodes of 16 CPUs and 64 GiB. The VMIDs begin at 100 on pve1, at 200 on pve2, and so on. */
export function siteOf(sizes: readonly (readonly Size[])[], traits: Partial<GuestDocument> = {}) {
  const guests = sizes.flatMap((vms, node) =>
    vms.map(([gib, usedGib, cpu], position) =>
      vm(100 * (node + 1) + position, `pve${node + 1}`, gib, {
        cpus: 4,
        uptime: '240h',
        demand: { cpu, memory: `${Math.round(usedGib * 1024)}Mi` },
        ...traits,
      }),
    ),
  );
  const { judge: _, ...scenario } = ordinaryCluster(guests, { nodes: nodes(sizes.length, 16, '64Gi') });
  return scenario;
}

/** Returns a daily window. The operator starts on a Monday at midnight. */
export function windowAt(time: `${number}:${number}`, duration = '1h') {
  const [hour, minute] = time.split(':').map(Number);
  return { windows: [{ schedule: `${minute} ${hour} * * *`, duration }] };
}

/** Returns a function that starts the operator on such a site, by default with `Cslb` in the mode Approve. */
export function waitingSites() {
  const start = balancedClusters();
  return async (sizes: readonly (readonly Size[])[], spec: object = {}, traits?: Partial<GuestDocument>) => {
    const world = await start(siteOf(sizes, traits), { strategy: 'Cslb', mode: 'Approve', ...spec });
    const { control } = world.proxmox;
    const pass = (minutes: number) => world.pass(minutes * MINUTE_MS);
    await pass(2);
    return {
      world,
      control,
      pass,
      plan: () => world.status().plan,
      ready: () => world.condition('Ready')?.message,
      moved: () => world.migrations().map(({ vmid }) => vmid),
      /** The true CPU demand of a node, as a fraction of its CPUs. */
      cpuOf: (node: string) => world.nodes().find(({ name }) => name === node)?.cpu,
      /** Approves the plan on offer, and returns its VMIDs. */
      approve(): readonly number[] {
        const { id = '', migrations = [] } = world.status().plan ?? {};
        world.edit({ annotations: { 'pve-cslb.io/approve': id } });
        return migrations.map(({ vmid }) => vmid);
      },
      /** Sets the busy CPUs of each guest that began on the node with this number. */
      setCpu(node: number, cpu: number): void {
        for (const position of sizes[node - 1]?.keys() ?? [])
          control.setDemand(100 * node + position, { cpu });
      },
      backUp: (node: string, minutes: number, id = '') =>
        control.runTask({ node, type: 'vzdump', id, user: 'root@pam', durationMs: minutes * MINUTE_MS }),
      events: (wanted: string) =>
        world.api
          .all<StoredPolicy & { reason: string; note: string }>('Event')
          .filter(({ reason }) => reason === wanted)
          .map(({ note }) => note),
    };
  };
}
