import { expect } from 'chai';
import { withoutMigrations } from '../../../../../../src/balancing/model/plan.ts';
import { OperatorError } from '../../../../../../src/lib/errors.ts';
import { conditionOf, messageOf } from '../../../../../support/policies/policy-assertions.ts';
import { createPolicyWorld, type PolicyWorld } from '../../../../../support/policies/policy-world.ts';

const MINUTE_MS = 60_000;

/** Returns pairs of nodes that only an exchange of guests evens out, which Cslb never plans. */
function needingExchange(spec: object = {}, nodes = 2): PolicyWorld {
  const world = createPolicyWorld(nodes, 0);
  for (let index = 0; index < 2 * nodes; index += 1) {
    const memoryBytes = (index % 2 === 0 ? 30 : 17) * 2 ** 30;
    world.proxmox.addGuest(100 + index, `pve${1 + (index % nodes)}`, { memoryBytes });
  }
  world.apply('lab', { spec: { interval: '1m', weights: { cpu: 0, memory: 1 }, ...spec } });
  return world;
}

function onSearch(world: PolicyWorld, listener: () => void): void {
  const { planner } = world;
  world.planner = {
    async compute(cluster, settings, request) {
      if (settings.strategy === 'Optimize') listener();
      return await planner.compute(cluster, settings, request);
    },
  };
}

describe('a policy without a mode', () => {
  it('plans, migrates nothing, and says how to switch migrations on', async () => {
    const world = createPolicyWorld();
    world.apply('lab', { spec: { mode: undefined, tolerance: '21%' } });
    await world.run(10 * MINUTE_MS);
    expect(world.policy().status?.plan?.migrationCount).to.be.above(0);
    expect(world.proxmox.requests).to.deep.equal([]);
    expect(conditionOf(world, 'Ready')).to.equal('True DryRun');
    expect(messageOf(world, 'Ready')).to.include('set spec.mode to Automatic or Approve');
  });
});

describe('a policy whose strategy Cslb is stuck', () => {
  it('predicts the migrations and the spread that switching to Optimize then brings @extended', async () => {
    const world = needingExchange();
    await world.run(10 * MINUTE_MS);
    const message = messageOf(world, 'Ready');
    expect(world.proxmox.requests).to.deep.equal([]);
    world.apply('lab', { spec: { strategy: 'Optimize' } });
    await world.run(60 * MINUTE_MS);
    const spread = Math.round(Number.parseFloat(world.policy().status?.imbalance?.value ?? ''));
    expect(message).to.include(
      `to ${spread} points with ${world.proxmox.requests.length} migrations: set spec.strategy: Optimize.`,
    );
  });

  it('says if maxMigrations allows only a part of the way', async () => {
    const world = needingExchange({ maxMigrations: 2 }, 4);
    await world.run(10 * MINUTE_MS);
    expect(messageOf(world, 'Ready')).to.include('with 2 migrations in its first run');
  });

  it('names the obstacle if Optimize finds no migration either, until the spec removes it', async () => {
    const world = needingExchange();
    for (const vmid of world.proxmox.guests.keys()) world.proxmox.withLocalDisks.add(vmid);
    for (let vmid = 900; vmid < 920; vmid += 1)
      world.proxmox.addGuest(vmid, 'pve1', { template: true, status: 'stopped', memoryBytes: 0 });
    await world.run(10 * MINUTE_MS);
    expect(messageOf(world, 'Ready')).to.match(
      /To let \d+ guests move, set `migration.localDisks: true`.* Also set spec.strategy/,
    );
    world.apply('lab', { spec: { migration: { localDisks: true } } });
    await world.run(1_000);
    expect(messageOf(world, 'Ready')).to.include('set spec.strategy: Optimize');
  });

  it('names an obstacle of Optimize that no setting removes', async () => {
    const world = needingExchange();
    world.apply('lab', { spec: { exclusions: { types: ['qemu'] } } });
    await world.run(10 * MINUTE_MS);
    expect(messageOf(world, 'Ready')).to.match(
      /^2 guests cannot leave pve1, .*: excluded by .* To allow the move, remove that exclusion/,
    );
  });

  it('names a broken required rule wherever it reports Balanced', async () => {
    const world = createPolicyWorld(3, 4);
    const rules = [{ name: 'proxy', type: 'AntiAffinity', guests: { vmids: [100, 103] } }];
    world.apply('lab', { spec: { weights: { cpu: 0, memory: 1 }, placement: { rules } } });
    await world.run(1_000);
    const event = world.events.find(({ reason }) => reason === 'Balanced');
    for (const message of [messageOf(world, 'Ready'), messageOf(world, 'Balanced'), event?.message]) {
      expect(message)
        .to.include("rule 'proxy' is violated by guests 100 on pve1, 103 on pve1")
        .and.include('misplaced guests from 1 to 0 with 1 migration');
    }
    expect(world.proxmox.requests).to.deep.equal([]);
  });

  it('searches again only after an hour, on request, or some time after guests have changed @extended', async () => {
    const world = needingExchange();
    let searches = 0;
    onSearch(world, () => {
      searches += 1;
    });
    const searchesWithin = async (minutes: number) => {
      const before = searches;
      await world.run(minutes * MINUTE_MS);
      return searches > before;
    };
    expect(await searchesWithin(10)).to.equal(true);
    expect(await searchesWithin(45)).to.equal(false);
    expect(messageOf(world, 'Ready')).to.match(/As of \S+Z, Optimize would/);
    expect(await searchesWithin(20)).to.equal(true);
    world.apply('lab', { annotations: { 'pve-cslb.io/requested-at': 'now' } });
    expect(await searchesWithin(1)).to.equal(true);
    world.proxmox.addGuest(200, 'pve2', { memoryBytes: 2 ** 30 });
    expect(await searchesWithin(10)).to.equal(false);
    expect(await searchesWithin(10)).to.equal(true);
  });

  it('stays Ready if the comparison fails', async () => {
    const world = needingExchange();
    onSearch(world, () => {
      throw new OperatorError('PlanningFailed', 'The planning thread has ended.');
    });
    await world.run(1_000);
    expect(conditionOf(world, 'Ready')).to.equal('True StrategyExhausted');
    expect(messageOf(world, 'Ready')).to.include('no remedy could be tried: The planning thread');
    expect(world.policy().status?.evaluation)
      .to.include.keys('result')
      .and.not.have.property('helpfulPermissions');
  });

  it('stays Ready after a programming error in the comparison, and logs that error', async () => {
    const world = needingExchange();
    const bug = new TypeError('a bug');
    onSearch(world, () => {
      throw bug;
    });
    expect(await world.run(1_000).catch((error) => error)).to.equal(bug);
    expect(conditionOf(world, 'Ready')).to.equal('True StrategyExhausted');
  });
});

describe('a policy whose search always times out', () => {
  it('says that a higher tolerance ends that, and then accepts the cluster', async () => {
    const spec = { strategy: 'Optimize', interval: '1m', weights: { cpu: 0, memory: 1 } };
    const world = needingExchange(spec);
    const { planner } = world;
    const result = { kind: 'Exhausted', reason: 'Planning timed out' } as const;
    world.planner = {
      async compute(cluster, settings, request) {
        const plan = await planner.compute(cluster, settings, request);
        return plan.migrations.length === 0 ? plan : { ...withoutMigrations(plan), result, cutShort: true };
      },
    };
    await world.run(10 * MINUTE_MS);
    expect(messageOf(world, 'Ready')).to.match(/^Planning timed out.* If that repeats, raise the tolerance/);

    world.apply('lab', { spec: { ...spec, tolerance: '100%' } });
    await world.run(MINUTE_MS);
    expect(conditionOf(world, 'Balanced')).to.match(/^True/);
  });
});
