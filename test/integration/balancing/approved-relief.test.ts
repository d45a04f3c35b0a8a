// @extended: It is slow.
import { expect } from 'chai';
import {
  type BalancedCluster,
  balancedClusters,
  MINUTE_MS,
} from '../../support/closed-loop/balanced-cluster.ts';
import { EXCHANGES, exchangeCluster } from '../../support/closed-loop/exchange-cluster.ts';
import { searchUnless } from '../../support/properties/searches.ts';

for (const strategy of ['Cslb', 'Optimize'])
  describe(`a plan of ${strategy} that awaits approval`, () => {
    const start = balancedClusters();

    async function waiting(nodes = EXCHANGES.tight) {
      const world = await start(exchangeCluster(nodes), { strategy, mode: 'Approve' });
      await world.pass(20 * MINUTE_MS);
      const { plan } = world.status();
      if (!plan?.migrationCount) throw new Error(`No plan waits: ${world.condition('Ready')?.message}`);
      const approve = () => world.edit({ annotations: { 'pve-cslb.io/approve': plan.id } });
      return { world, plan, approve, control: world.proxmox.control };
    }
    const moved = (world: BalancedCluster) => world.migrations().map(({ vmid }) => vmid);

    for (const [name, nodes] of Object.entries(EXCHANGES))
      for (const cpu of [9.5, 2])
        it(`runs whole on ${name} nodes after a restart, while the busy guest dips to ${cpu} CPUs${searchUnless((strategy === 'Cslb') === (cpu === 9.5))}`, async () => {
          const { world, plan, approve, control } = await waiting(nodes);
          control.setDemand(100, { cpu });
          await Promise.all([world.operator.restart('ByKill', MINUTE_MS), world.pass(6 * MINUTE_MS)]);
          expect(world.condition('Ready')?.message)
            .to.contain(plan.id)
            .and.contain(`${plan.migrationCount} migration`)
            .and.not.match(/add memory|memory is missing/i);
          approve();
          await world.pass(MINUTE_MS);
          control.setDemand(100, { cpu: 12.5 });
          await world.pass(15 * MINUTE_MS);
          expect(moved(world)).to.have.members(plan.migrations.map(({ vmid }) => vmid));
          expect(world.fullestMemory()).to.be.at.most(strategy === 'Cslb' ? 0.92 : 0.96);
        });

    it('is withdrawn once the node that it relieves has become quiet', async () => {
      const { world, plan, approve, control } = await waiting();
      control.setDemand(100, { cpu: 6 });
      await world.pass(17 * MINUTE_MS);
      expect(world.status().plan?.id).not.to.equal(plan.id);
      approve();
      await world.pass(5 * MINUTE_MS);
      expect(moved(world)).to.deep.equal([]);
    });

    it('starts no further part of its exchange after the first migration has failed', async () => {
      const { world, plan, approve, control } = await waiting();
      const vmid = plan.migrations[0]?.vmid ?? 0;
      control.failNextMigration(vmid, 'migration problems');
      approve();
      await world.pass(10 * MINUTE_MS);
      expect(moved(world)).to.deep.equal([vmid]);
    });

    it('brings no guest to the busy node if the guest that should leave it has been locked', async () => {
      const { world, approve, control } = await waiting();
      control.lockGuest(101, 'backup');
      await world.pass(MINUTE_MS);
      approve();
      await world.pass(10 * MINUTE_MS);
      expect(moved(world)).to.deep.equal([]);
      expect(world.condition('Ready')?.message).to.contain('locked (backup). It stays approved');
    });

    it(`is the plan that Ready describes after the load has changed${searchUnless(strategy === 'Cslb')}`, async () => {
      const { world, plan, control } = await waiting([Array(8).fill([6, 0.2]), [[11, 0.2]], [[11, 0.2]]]);
      for (let vmid = 100; vmid < 108; vmid += 1) control.setDemand(vmid, { memory: 4.5 * 2 ** 30 });
      await world.pass(30 * MINUTE_MS);
      expect(world.condition('Ready')?.message)
        .to.contain(plan.id)
        .and.contain(
          `: ${plan.migrationCount} migrations planned, to bring the imbalance to ${world.status().plan?.predictedImbalance}.`,
        );
      expect(world.status().plan?.predictedImbalance).to.not.equal(plan.predictedImbalance);
    });
  });
