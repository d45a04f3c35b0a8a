// @extended
import { expect } from 'chai';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { balancedClusters, MINUTE_MS } from '../../support/closed-loop/balanced-cluster.ts';
import { nodes, ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';

const using = (cpu: number, gib: number) => ({ cpus: 4, demand: { cpu, memory: `${gib}Gi` } });
const CROWDED = [101, 102, 103].map((vmid) => vm(vmid, 'pve1', 8, using(0.2, 7.5)));
/** pve1 is out of CPU, and a guest has to leave pve2 before VM 101 fits there. */
const SWAPPABLE = [
  vm(100, 'pve1', 20.5, using(3, 20.5)),
  vm(101, 'pve1', 3.75, using(1.1, 3.75)),
  vm(200, 'pve2', 23, using(0.25, 21)),
  ...[201, 202].map((vmid) => vm(vmid, 'pve2', 1.75, using(0.1, 1.75))),
  vm(300, 'pve3', 29, using(0.4, 22.5)),
  vm(301, 'pve3', 2, using(0.1, 2)),
].map((guest) => ({ ...guest, uptime: '240h' }));

for (const strategy of ['Cslb', 'Optimize']) {
  describe(`a plan of ${strategy} that awaits approval while the cluster changes`, () => {
    const start = balancedClusters();

    async function waiting(guests: readonly GuestDocument[], nodeCount = 2, source = 'pve1') {
      const world = await start(ordinaryCluster(guests, { nodes: nodes(nodeCount, 4, '32Gi') }), {
        strategy,
        mode: 'Approve',
      });
      await world.pass(MINUTE_MS);
      const { id = '', migrations = [] } = world.status().plan ?? {};
      expect(migrations[0]).to.include({ source });
      async function approve() {
        world.edit({ annotations: { 'pve-cslb.io/approve': id } });
        await world.pass(2 * MINUTE_MS);
      }
      return { world, control: world.proxmox.control, approve };
    }

    it('does not take the room of a VM that has run on its target meanwhile', async () => {
      const { world, control, approve } = await waiting([
        ...CROWDED,
        vm(200, 'pve2', 24, { status: 'stopped' }),
      ]);
      for (const status of ['running', 'stopped'] as const) {
        control.setGuestStatus(200, status);
        await world.pass(1.5 * MINUTE_MS);
      }
      await approve();
      expect(world.migrations()).to.deep.equal([]);
    });

    it('does not overload a target that has become busy', async () => {
      const busy = [101, 102, 103].map((vmid) => vm(vmid, 'pve1', 4, using(1.35, 3)));
      const { world, control, approve } = await waiting([...busy, vm(200, 'pve2', 8, using(0.2, 6))]);
      control.setDemand(200, { cpu: 3.2 });
      await world.pass(20 * MINUTE_MS);
      await approve();
      expect(world.migrations()).to.deep.equal([]);
    });

    it('begins no exchange whose second step no longer fits its target', async () => {
      const { world, control, approve } = await waiting(SWAPPABLE, 3, 'pve2');
      control.setDemand(200, { memory: 23 * 2 ** 30 });
      await world.pass(20 * MINUTE_MS);
      await approve();
      expect(world.migrations()).to.deep.equal([]);
      expect(world.condition('Ready')?.message).to.include('guest 101 could not leave pve1 in return');
    });

    it('gives way to the relief of another node that runs out of memory', async () => {
      const others = [vm(200, 'pve2', 24, using(0.2, 8)), vm(201, 'pve2', 5, using(0.2, 5))];
      const { world, control } = await waiting([...CROWDED, ...others, vm(300, 'pve3', 6, using(0.2, 5))], 3);
      control.setDemand(200, { memory: 23.5 * 2 ** 30 });
      await world.pass(6 * MINUTE_MS);
      expect(world.status().plan?.migrations.map(({ source }) => source)).to.include('pve2');
    });
  });
}
