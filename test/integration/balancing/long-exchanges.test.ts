// @extended
import { expect } from 'chai';
import { balancedClusters, MINUTE_MS } from '../../support/closed-loop/balanced-cluster.ts';
import { highest } from '../../support/closed-loop/full-cluster.ts';
import { LONG_EXCHANGES, longExchangeCluster } from '../../support/closed-loop/long-exchanges.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const CSLB = { strategy: 'Cslb' };
/** The only exchange takes 6 GiB off pve1, brings 16 GiB to it, and then moves a busy VM. */
const IDLE_GUEST_FIRST = [[20, 20, 6, 64], [16, 94], [108]];

describe('the whole operator with Cslb, if a busy guest fits only after several others have made room,', () => {
  const start = balancedClusters();

  for (const [count, sizes] of Object.entries(LONG_EXCHANGES)) {
    it(`relieves the node in one plan of at most ${count} migrations, within 92% memory${searchUnless(count === '5')}`, async () => {
      const world = await start(longExchangeCluster(sizes), CSLB);
      await world.pass(20 * MINUTE_MS, () => world.plans.length > 0);
      expect(world.migrations()).to.have.lengthOf.at.most(Number(count));
      expect(highest(world, 'cpu')).to.be.below(0.8);
      expect(highest(world, 'memory')).to.be.at.most(0.89);
      expect(world.fullestMemory()).to.be.at.most(0.92);
    });
  }

  it('keeps five migrations on offer, and runs them within 92% memory at a high concurrency once approved', async () => {
    const migration = { concurrency: { total: 4, perNode: 4 } };
    const world = await start(longExchangeCluster(LONG_EXCHANGES[5]), {
      ...CSLB,
      mode: 'Approve',
      migration,
    });
    await world.pass(MINUTE_MS);
    const { plan } = world.status();
    expect(plan?.migrationCount).to.equal(5);

    await world.pass(6 * MINUTE_MS);
    world.edit({ annotations: { 'pve-cslb.io/approve': plan?.id ?? '' } });
    await world.pass(20 * MINUTE_MS, () => world.plans.length > 0);
    expect(world.migrations()).to.have.lengthOf(5);
    expect(highest(world, 'cpu')).to.be.below(0.8);
    expect(world.fullestMemory()).to.be.at.most(0.92);
  });

  for (const position of [0, 2]) {
    it(`stays within 92% memory if migration ${position + 1} of five fails${searchUnless(position === 2)}`, async () => {
      const world = await start(longExchangeCluster(LONG_EXCHANGES[5]), { ...CSLB, mode: 'Approve' });
      await world.pass(MINUTE_MS);
      const { id, migrations } = world.status().plan ?? expect.fail('no plan');
      world.proxmox.control.failNextMigration(
        migrations[position]?.vmid ?? 0,
        'migration aborted',
        'no space left',
      );
      world.edit({ annotations: { 'pve-cslb.io/approve': id } });
      expect(await world.pass(20 * MINUTE_MS, () => world.plans.length > 0), 'the run ends').to.equal(true);
      expect(world.migrations().map(({ exitStatus }) => exitStatus)).to.include('migration aborted');
      expect(world.fullestMemory()).to.be.at.most(0.92);
    });
  }

  it('begins no exchange shortly before its window closes, even if an idle guest leaves the busy node first', async () => {
    const windows = [{ schedule: '0 0 * * *', duration: '3m' }];
    const world = await start(longExchangeCluster(IDLE_GUEST_FIRST), { ...CSLB, windows });
    await world.pass(MINUTE_MS);
    expect(world.migrations()).to.deep.equal([]);
    expect(world.condition('Ready')?.message).to.include('too soon to finish an exchange');
  });
});
