// @extended
import { expect } from 'chai';
import { blockingPlanner, type Planner } from '../../../src/plan-worker/planner.ts';
import { balancedClusters, HOUR_MS, MINUTE_MS } from '../../support/closed-loop/balanced-cluster.ts';
import { fullCluster, highest } from '../../support/closed-loop/full-cluster.ts';

const CSLB = { strategy: 'Cslb' };
/** An exchange takes a node to 91 % halfway through. */
const CURABLE = fullCluster({ vmGib: 4 });

describe('the whole operator with Cslb on full nodes, of which one is out of CPU', () => {
  const start = balancedClusters();

  it('proposes an exchange as a plan of Cslb, and executes it once approved, even after a restart', async () => {
    const world = await start(CURABLE, { ...CSLB, mode: 'Approve' });
    await world.pass(MINUTE_MS);
    const { plan, imbalance, nodes } = world.status();
    expect(plan).to.include({ strategy: 'Cslb', migrationCount: 2 });
    expect(imbalance).to.have.all.keys('value', 'tolerance', 'mean', 'deviation');
    expect(nodes?.[0]).to.include.keys('weight', 'plannedWeight');
    expect(world.migrations()).to.deep.equal([]);

    await Promise.all([world.operator.restart('ByKill', 1_000), world.pass(MINUTE_MS)]);
    world.edit({ annotations: { 'pve-cslb.io/approve': plan?.id ?? '' } });
    await world.pass(3 * MINUTE_MS);

    expect(highest(world, 'cpu')).to.be.below(0.6);
    expect(world.fullestMemory()).to.be.within(0.9, 0.92);
  });

  it('brings no guest to the busy node if the first half of the exchange has failed', async () => {
    const world = await start(CURABLE, CSLB);
    for (const vmid of [100, 101])
      world.proxmox.control.failNextMigration(vmid, 'migration aborted', 'no space left');
    await world.pass(3 * MINUTE_MS);
    expect(world.migrations()[0]).to.include({ source: 'pve1', exitStatus: 'migration aborted' });
    expect(world.migrations().map(({ target }) => target)).not.to.include('pve1');
  });

  it('names the preferred rule that prevents the exchange', async () => {
    const rule = {
      name: 'home',
      type: 'Pin',
      enforcement: 'Preferred',
      guests: { vmids: [100, 101] },
      nodes: ['pve1'],
    };
    const world = await start(CURABLE, { ...CSLB, placement: { rules: [rule] } });
    await world.pass(MINUTE_MS);
    expect(world.condition('Ready')?.message).to.include("it would break the preferred rule 'home'");
  });

  it('names the exclusion that prevents the exchange, and not Optimize', async () => {
    const world = await start(CURABLE, { ...CSLB, exclusions: { vmids: [100, 101] } });
    for (const minutes of [1, 16, 16]) {
      await world.pass(minutes * MINUTE_MS);
      expect(world.condition('Ready')?.message).to.include('excluded by').and.not.include('Optimize');
    }
  });

  it('leaves an exchange above 92 % to Optimize, and repeats the search only every 15 minutes or after a change', async () => {
    let searches = 0;
    const planner: Planner = {
      async compute(cluster, settings, options) {
        const plan = await blockingPlanner.compute(cluster, settings, options);
        if (plan.relief && !settings.skipsSearch) searches += 1;
        return plan;
      },
    };
    const world = await start(fullCluster(), { ...CSLB, interval: '1m' }, planner);
    await world.pass(HOUR_MS - 2 * MINUTE_MS);
    expect(world.migrations()).to.deep.equal([]);
    expect(world.condition('Ready')?.message).to.include('set spec.strategy: Optimize');
    expect(searches).to.equal(4);

    world.edit({ spec: { ...CSLB, relieveAbove: { memory: '96%' } } });
    expect(await world.pass(MINUTE_MS, () => world.migrations().length > 0)).to.equal(true);
  });

  it('makes no further request while no node is above 90 % of a weighted resource', async () => {
    const requestsWith = async (minimumGain: string) => {
      const world = await start(CURABLE, {
        ...CSLB,
        exclusions: { nodes: ['pve1'] },
        stabilization: { minimumGain },
      });
      await world.pass(11 * MINUTE_MS);
      return world.proxmox.requestCount();
    };
    expect(await requestsWith('5%')).to.equal(await requestsWith('0%'));
  });
});
