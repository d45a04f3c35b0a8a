import { expect } from 'chai';
import { REQUESTED_AT } from '../../../src/api/resource.ts';
import { viewPlan } from '../../../src/presentation/view-migrations.ts';
import type { StoredPolicy } from '../../../src/resources/kinds.ts';
import { guestsOn, type HarmWorld, harmWorlds } from '../../support/maintenance/harm-world.ts';
import { failReads, MINUTE_MS, outdatedCluster } from '../../support/maintenance/host-world.ts';
import { vm } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';

function policyIn({ api }: HarmWorld): StoredPolicy {
  return api.read<StoredPolicy>('BalancePolicy', 'lab/lab') ?? expect.fail('There is no policy.');
}

/** Lets the first guest that migrates be paused on its target. */
async function harmOneGuest(world: HarmWorld): Promise<void> {
  world.control.addHarm({ effect: 'pause', after: '10s', times: 1 });
  await world.minutes(30, () => world.policyStalled() !== undefined);
}

async function requestsInHalfAnHour(world: HarmWorld): Promise<number> {
  await world.minutes(12);
  const start = world.clock.now();
  await world.minutes(30);
  return world.simulator.requests().filter(({ time }) => time > start).length;
}

describe('an operator that a harmed guest has stalled', () => {
  const openWorld = harmWorlds();

  async function openStalledPolicy(spec: object = {}) {
    const world = await openWorld(outdatedCluster(guestsOn(vm, [12, 4, 2])), { suspend: true });
    world.removeMaintenance();
    world.balance(spec);
    await harmOneGuest(world);
    await world.minutes(2);
    return world;
  }

  const memoryOfPve1 = (world: HarmWorld) => Number.parseFloat(world.policy().nodes?.[0]?.memory ?? '');

  for (const strategy of ['Optimize', 'Cslb'])
    it(`keeps the loads of a policy with ${strategy} current, shows no planned migration, and says each fact once @extended${searchUnless(strategy === 'Cslb')}`, async () => {
      const world = await openStalledPolicy({ strategy });
      const { nodes = [], conditions } = world.policy();
      const migrationCount = world.migrations().length;
      expect(nodes[0]).to.include({ name: 'pve1', guests: 12 - migrationCount });
      const before = memoryOfPve1(world);

      world.control.removeGuest(108);
      world.control.removeGuest(109);
      await world.minutes(7);

      const status = world.policy();
      expect(memoryOfPve1(world)).to.be.below(before);
      expect(world.clock.now() - Date.parse(status.lastEvaluationTime ?? '')).to.be.below(7 * MINUTE_MS);
      expect(status.imbalance).to.have.property('value');
      expect(status.conditions).to.deep.equal(conditions);
      expect(world.migrations()).to.have.lengthOf(migrationCount);
      expect(viewPlan({ policy: policyIn(world), maintenances: [] })).to.equal(undefined);
      expect(status.nodes?.filter(({ plannedMemory }) => plannedMemory)).to.deep.equal([]);
      const [problem] = world.view().problems;
      expect(`${problem?.title} ${problem?.message}`.match(/is paused on/g)).to.have.lengthOf(1);
    });

  it('reads the loads at once when a user asks for an evaluation @extended', async () => {
    const world = await openStalledPolicy({ interval: '1h' });
    const policy = policyIn(world);
    const asked = world.clock.now();
    world.api.put({ ...policy, metadata: { ...policy.metadata, annotations: { [REQUESTED_AT]: 'now' } } });
    await world.pass(2_000);

    expect(world.policy()).to.include({ lastHandledReconcileAt: 'now', activity: 'Stalled' });
    expect(Date.parse(world.policy().lastEvaluationTime ?? '')).to.be.closeTo(asked, 2_000);
  });

  it('still reports the harm while the loads cannot be read @extended', async () => {
    const world = await openStalledPolicy();
    const { conditions, lastEvaluationTime } = world.policy();
    failReads(world.simulator, /cluster\/ha\//);
    await world.minutes(10);

    expect(world.policy()).to.deep.include({ conditions, lastEvaluationTime });
  });

  it('needs at most twice the requests of an idle operator if a node stays off with its new guests @extended', async () => {
    const world = await openWorld(outdatedCluster(guestsOn(vm, [12, 12])), { suspend: true });
    world.removeMaintenance();
    world.balance({ suspend: true });
    const idle = await requestsInHalfAnHour(world);

    world.balance();
    await world.minutes(30, () => world.watched().filter(({ proven }) => proven).length >= 6);
    world.control.setNodeOffline('pve3');
    const stalled = await requestsInHalfAnHour(world);

    expect(world.harmed()).to.have.length.of.at.least(6);
    expect(stalled).to.be.at.most(2 * idle);
  });

  for (const [work, maintenance] of [
    ['a policy', undefined],
    ['a policy and a drain', { action: 'Drain', nodes: ['pve1'] }],
    ['a policy and a rolling reboot', {}],
  ] as const) {
    it(`needs at most twice the requests of an idle operator, with ${work} @extended${searchUnless(maintenance !== undefined)}`, async () => {
      const world = await openWorld(outdatedCluster(guestsOn(vm, [4, 4, 4])), { suspend: true });
      if (!maintenance) world.removeMaintenance();
      world.balance();
      const idle = await requestsInHalfAnHour(world);

      if (maintenance) world.edit({ ...maintenance, suspend: false });
      else for (const vmid of [200, 201, 202, 203]) world.control.moveGuest(vmid, 'pve1');
      await harmOneGuest(world);
      const stalled = await requestsInHalfAnHour(world);

      expect(world.policyStalled()).to.include({ reason: 'GuestHarmed' });
      expect(stalled).to.be.at.most(2 * idle);
    });
  }
});
