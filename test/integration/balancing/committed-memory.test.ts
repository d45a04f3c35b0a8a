// @extended: It is slow.
import { expect } from 'chai';
import { balancedClusters, MINUTE_MS } from '../../support/closed-loop/balanced-cluster.ts';
import { sizedCluster, warmVms, withWindowsVm } from '../../support/closed-loop/sized-cluster.ts';
import { vm } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';

for (const strategy of ['Cslb', 'Optimize']) {
  describe(`the whole operator with ${strategy}, on nodes that are sized for their own guests`, () => {
    const start = balancedClusters();

    async function withStoppedVm(scenario = withWindowsVm()) {
      const world = await start(scenario, { strategy });
      await world.pass(3 * MINUTE_MS);
      world.proxmox.control.setGuestStatus(100, 'stopped');
      await world.pass(20 * MINUTE_MS);
      return world;
    }

    it(`leaves a stopped VM the memory to start again`, async () => {
      const world = await withStoppedVm();
      world.proxmox.control.setGuestStatus(100, 'running');
      await world.pass(10_000);
      expect(world.fullestMemory()).to.be.below(1);
    });

    for (const type of ['lxc', 'qemu'] as const) {
      it(`leaves a stopped VM that memory although an idle ${type} guest overcommits another node${searchUnless((strategy === 'Cslb') === (type === 'lxc'))}`, async () => {
        const { guests = [], ...scenario } = withWindowsVm();
        const idle = vm(399, 'pve3', 60, { type, uptime: '240h', demand: { cpu: 0.01, memory: '512Mi' } });
        const warm = guests.map((guest) => ({ ...guest, uptime: '240h' }));
        const world = await withStoppedVm({ ...scenario, guests: [...warm, idle] });
        world.proxmox.control.setGuestStatus(100, 'running');
        await world.pass(10_000);
        expect(world.fullestMemory()).to.be.below(1);
      });
    }

    it(`names the stopped VM, and uses its room once the user follows the advice${searchUnless(strategy === 'Cslb')}`, async () => {
      const world = await withStoppedVm();
      expect(world.condition('Ready')?.message)
        .to.include('pve1 has committed its free memory to windows (100), which is stopped')
        .and.include('raise placement.overcommit.memory above 100%');
      const before = world.migrations().length;

      world.edit({ spec: { strategy, placement: { overcommit: { memory: '101%' } } } });
      await world.pass(2 * MINUTE_MS);

      expect(world.migrations()[before]).to.include({ target: 'pve1' });
    });

    it('keeps no room for a VM that has not run for a week', async () => {
      const world = await start(withWindowsVm({ status: 'stopped' }), { strategy });
      await world.pass(MINUTE_MS);
      expect(world.migrations()[0]).to.include({ target: 'pve1' });
    });

    it(`keeps a stopped VM's room while a retired VM on a full node is backed up${searchUnless(strategy === 'Optimize')}`, async () => {
      const retired = vm(900, 'pve2', 16, { status: 'stopped' });
      const world = await start(sizedCluster([...(withWindowsVm().guests ?? []), retired]), { strategy });
      await world.pass(3 * MINUTE_MS);
      world.proxmox.control.setGuestStatus(100, 'stopped');
      world.proxmox.control.backup(900, 20 * MINUTE_MS);
      await world.pass(25 * MINUTE_MS);
      expect(world.migrations()).to.deep.equal([]);
    });

    it(`leaves booted VMs the memory to grow after the window, and trades none for a warm VM${searchUnless(strategy === 'Cslb')}`, async () => {
      const ramp = [
        { at: '282m', value: '1Gi' },
        { at: '290m', value: '3950Mi' },
      ];
      const booted = warmVms(1, 11, { uptime: '1s', demand: { cpu: 0.2, memory: { ramp } } });
      const windows = [{ schedule: '0 0 * * *', duration: '40m' }];
      const world = await start(sizedCluster([...booted, ...warmVms(2, 11), ...warmVms(3, 11)], '10Gi'), {
        strategy,
        windows,
      });

      await world.pass(52 * MINUTE_MS);

      expect(world.fullestMemory()).to.be.below(1);
      expect(world.migrations().map(({ target }) => target)).to.deep.equal(['pve1']);
    });

    it(`sends no guest to a node while the host's own memory only dips${searchUnless(strategy === 'Optimize')}`, async () => {
      const small = warmVms(1, 12, { uptime: '1s', demand: { cpu: 0.2, memory: '1Gi' } });
      const world = await start(sizedCluster([...small, ...warmVms(2, 11), ...warmVms(3, 11)], '11Gi'), {
        strategy,
      });
      const host = world.proxmox.cluster.node('pve1');
      for (const gib of [11, 9, 11, 9]) {
        Object.assign(host, { base: { ...host.base, memoryBytes: gib * 2 ** 30 } });
        await world.pass(7 * MINUTE_MS);
      }
      expect(world.migrations()).to.deep.equal([]);
    });
  });
}
