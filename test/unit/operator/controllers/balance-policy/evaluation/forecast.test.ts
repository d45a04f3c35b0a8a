import { expect } from 'chai';
import { findCondition } from '../../../../../../src/api/condition-updates.ts';
import { viewClusters } from '../../../../../../src/presentation/view-cluster.ts';
import { createBalanceWorld } from '../../../../../support/commands/balance-world.ts';
import { policySpec } from '../../../../../support/policies/policy-spec.ts';
import { createPolicyWorld } from '../../../../../support/policies/policy-world.ts';

const vmidsOf = (entries: readonly { vmid: number }[] = []) => entries.map(({ vmid }) => vmid);

async function evaluated(spec: object) {
  const world = createPolicyWorld();
  world.apply('lab', { spec: { tolerance: '30%', ...spec } });
  await world.run(5_000);
  const { plan, conditions } = world.policy().status ?? {};
  const [page] = viewClusters(
    { policies: [world.policy()], clusters: [], maintenances: [] },
    world.clock.now(),
  );
  return { world, plan, page, ready: findCondition(conditions, 'Ready')?.message };
}

describe('the dry run of a policy that needs several rounds of Cslb', () => {
  it('names the guests that the mode Automatic then moves, the later ones as a forecast @extended', async () => {
    const { world, plan, ready } = await evaluated({ mode: 'DryRun' });
    expect([plan?.migrationCount, vmidsOf(plan?.migrations)]).to.deep.equal([2, [100, 200]]);
    expect(vmidsOf(plan?.laterMigrations)).to.deep.equal([101, 201]);
    expect(ready).to.include(
      `add 2 migrations, and to bring the imbalance to ${plan?.laterPrediction?.imbalance}.`,
    );
    world.apply('lab', { spec: { mode: 'Automatic', tolerance: '30%' } });
    await world.run(1_200_000);

    expect(vmidsOf(world.proxmox.requests)).to.deep.equal([100, 200, 101, 201]);
  });

  it('shows the web UI the same job and final loads as a plan that awaits approval', async () => {
    const [{ page }, { page: waiting }] = [
      await evaluated({ mode: 'DryRun' }),
      await evaluated({ mode: 'Approve' }),
    ];

    expect(vmidsOf(page?.plan?.migrations.filter(({ isForecast }) => isForecast))).to.deep.equal([101, 201]);
    expect(page?.plan).to.include({
      count: 4,
      summary: waiting?.plan?.summary,
      outlook: waiting?.plan?.outlook,
    });
    expect(page?.planHeading?.effect).to.equal(waiting?.planHeading?.effect);
    expect(page?.nodes).to.deep.equal(waiting?.nodes);
  });

  it('previews only one run in cslb balance', async () => {
    const world = createBalanceWorld({ policy: policySpec({ mode: 'DryRun', tolerance: '5%' }) });
    await world.run();

    expect(world.status.plan?.migrationCount).to.be.above(0);
    expect(world.status.plan).to.not.have.any.keys('laterMigrations', 'leavesWork');
  });

  it('says that work remains beyond maxMigrations', async () => {
    const { plan, ready } = await evaluated({ mode: 'DryRun', maxMigrations: 3 });

    expect([vmidsOf(plan?.laterMigrations), plan?.leavesWork]).to.deep.equal([[101], true]);
    expect(ready).to.include('More migrations will follow');
  });

  it('has the first round and the prediction of a plan that starts at once, which gets no forecast', async () => {
    const [dry, { plan }] = [await evaluated({ mode: 'DryRun' }), await evaluated({ mode: 'Automatic' })];

    expect(dry.plan).to.deep.include({
      migrations: plan?.migrations,
      predictedImbalance: plan?.predictedImbalance,
    });
    expect(plan).to.not.have.any.keys('laterMigrations', 'laterPrediction');
  });
});
