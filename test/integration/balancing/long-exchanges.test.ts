// @extended
import { expect } from 'chai';
import { balancedClusters, MINUTE_MS } from '../../support/closed-loop/balanced-cluster.ts';
import { highest } from '../../support/closed-loop/full-cluster.ts';
import { LONG_EXCHANGES, longExchangeCluster } from '../../support/closed-loop/long-exchanges.ts';

const CSLB = { strategy: 'Cslb' };
/** The only exchange takes 6 GiB off pve1, brings 16 GiB to it, and then moves a busy VM. */
const IDLE_GUEST_FIRST = [[20, 20, 6, 64], [16, 94], [108]];

describe('the whole operator with Cslb, if a busy guest fits only after several others have made room,', () => {
  const start = balancedClusters();

  for (const [count, sizes] of Object.entries(LONG_EXCHANGES)) {
    it(`relieves the node in one plan of at most ${count} migrations, within 92% memory`, async () => {
      const world = await start(longExchangeCluster(sizes), CSLB);
      await world.pass(20 * MINUTE_MS, () => world.plans.length > 0);
      expect(world.migrations()).to.have.lengthOf.at.most(Number(count));
      expect(highest(world, 'cpu')).to.be.below(0.8);
      expect(highest(world, 'memory')).to.be.at.most(0.89);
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
