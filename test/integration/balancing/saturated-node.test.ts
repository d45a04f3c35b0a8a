// @extended
import { expect } from 'chai';
import { balancedClusters, MINUTE_MS } from '../../support/closed-loop/balanced-cluster.ts';
import {
  container,
  nodes,
  ON_ZFS,
  ordinaryCluster,
  vm,
} from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';

/** Returns three full nodes with nearly idle VMs. VM 100 has as many CPUs as its node. */
function quietCluster(cpus: number, hostCpus = 0.1) {
  const hosts = nodes(3, cpus, '32Gi').map((node, at) => ({
    ...node,
    base: { cpu: at === 0 ? hostCpus : 0.1, memory: '2Gi' },
  }));
  const guests = hosts.flatMap(({ name }, node) =>
    [0.1, 0.02, 0.02, 0.15, 0.15, 0.2, 0.2].map((cpu, at) =>
      vm(100 * (node + 1) + at, name, 4, { cpus: at === 0 ? cpus : 2, demand: { cpu, memory: '3200Mi' } }),
    ),
  );
  return ordinaryCluster(guests, { nodes: hosts });
}

for (const strategy of ['Cslb', 'Optimize']) {
  describe(`the whole operator with ${strategy}, beside a saturated node`, () => {
    const start = balancedClusters();

    for (const cpus of [4, 8]) {
      it(`moves no guest for a job that takes all ${cpus} CPUs, and names the job's VM${searchUnless((strategy === 'Cslb') === (cpus === 8))}`, async () => {
        const world = await start(quietCluster(cpus), { strategy });
        await world.pass(9 * MINUTE_MS);
        world.proxmox.control.setDemand(100, { cpu: cpus });
        await world.pass(50 * MINUTE_MS);
        expect(world.condition('Ready')?.message)
          .to.match(/^Guest 100 'vm-100' alone uses/)
          .and.not.include('memory');

        world.proxmox.control.setDemand(100, { cpu: 0.1 });
        await world.pass(20 * MINUTE_MS);
        expect(world.migrations()).to.deep.equal([]);
        expect(world.condition('Balanced')?.status).to.equal('True');
      });
    }

    it("names the job's VM, and advises no restarts of the idle containers beside it", async () => {
      const idle = { ...ON_ZFS, demand: { cpu: 0.1, memory: '2Gi' } };
      const guests = [
        vm(100, 'pve1', 6, { ...ON_ZFS, cpus: 4, demand: { cpu: 4, memory: '6Gi' } }),
        ...[1, 2, 3].flatMap((node) =>
          [1, 2, 3, 4, 5, 6].map((at) => container(100 * node + at, `pve${node}`, 3, idle)),
        ),
      ];
      const world = await start(ordinaryCluster(guests, { nodes: nodes(3, 4, '32Gi') }), { strategy });
      await world.pass(6 * MINUTE_MS);
      expect(world.condition('Ready')?.message).to.match(/^Guest 100 'vm-100' alone uses/);
    });

    it("moves no idle guest for the host's own load, and names that load", async () => {
      const world = await start(quietCluster(8, 7.4), { strategy });
      await world.pass(20 * MINUTE_MS);
      expect(world.migrations()).to.deep.equal([]);
      expect(world.condition('Ready')?.message)
        .to.match(/^The host's own load uses .* of pve1/)
        .and.not.include('memory');
    });

    it('skips an approved migration whose target a job has saturated since the plan', async () => {
      const guests = [
        ...[101, 102, 103].map((vmid) => vm(vmid, 'pve1', 10)),
        vm(200, 'pve2', 2, { cpus: 4 }),
      ];
      const world = await start(ordinaryCluster(guests, { nodes: nodes(2, 4, '32Gi') }), {
        strategy,
        mode: 'Approve',
      });
      await world.pass(MINUTE_MS);
      const { plan } = world.status();
      expect(plan?.migrations?.[0]).to.include({ target: 'pve2' });

      world.proxmox.control.setDemand(200, { cpu: 4 });
      await world.pass(MINUTE_MS);
      world.edit({ annotations: { 'pve-cslb.io/approve': plan?.id ?? '' } });
      await world.pass(2 * MINUTE_MS);

      expect(world.migrations()).to.deep.equal([]);
    });
  });
}
