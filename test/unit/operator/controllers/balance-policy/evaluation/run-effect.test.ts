import { expect } from 'chai';
import {
  expectConsistentRecord,
  history,
  isBalanced,
} from '../../../../../support/policies/policy-assertions.ts';
import { createPolicyWorld, type PolicyWorld } from '../../../../../support/policies/policy-world.ts';

const SECOND = 1_000;
const MINUTE = 60_000;
const HOUR = 3_600_000;

function statusOf(world: PolicyWorld) {
  return world.policy().status ?? {};
}

/** Returns the pair of each migration, oldest first. */
function pairsOf(world: PolicyWorld) {
  return (statusOf(world).history ?? []).map(({ imbalance }) => imbalance).toReversed();
}

/** Returns a world whose first run has just started, and the column IMBALANCE at that time. */
async function startFirstRun(spec: object = { maxMigrations: 1 }) {
  const world = createPolicyWorld();
  world.apply('lab', { spec });
  await world.run(SECOND);
  return { world, before: statusOf(world).imbalance?.value };
}

async function runUntil(world: PolicyWorld, activity: string): Promise<void> {
  expect(await world.run(10 * MINUTE, () => statusOf(world).activity === activity)).to.equal(true);
}

/** Returns how often the policy is written while the world runs. */
async function countWrites(world: PolicyWorld, milliseconds: number): Promise<number> {
  const versions = new Set<string>();
  await world.run(milliseconds, () => versions.add(world.policy().metadata.resourceVersion).size === 0);
  return versions.size - 1;
}

describe("the imbalance in a policy's history", () => {
  it('has the figures before a run and at the refresh after it, on each migration, and keeps them @extended', async () => {
    const { world, before } = await startFirstRun({ maxMigrations: 2 });
    await runUntil(world, 'Settling');
    expect(pairsOf(world)).to.deep.equal([undefined, undefined]);
    await runUntil(world, 'Idle');
    const pair = { before, after: statusOf(world).imbalance?.value };
    expect(pair.after)
      .to.match(/^\d+\.\d%$/)
      .and.not.equal(before);
    expect(pairsOf(world)).to.deep.equal([pair, pair]);

    await world.run(3 * HOUR);
    expect(pairsOf(world).slice(0, 2)).to.deep.equal([pair, pair]);
    expectConsistentRecord(world);
  });

  for (const moment of ['Migrating', 'Settling'])
    it(`is recorded if the operator restarts while the policy is ${moment}`, async () => {
      const { world, before } = await startFirstRun();
      await runUntil(world, moment);
      world.restart();
      await runUntil(world, 'Idle');
      expect(pairsOf(world)).to.deep.equal([{ before, after: statusOf(world).imbalance?.value }]);
    });

  for (const moment of ['Migrating', 'Settling'])
    it(`is absent if the operator is away for two hours while the policy is ${moment} @extended`, async () => {
      const { world } = await startFirstRun();
      await runUntil(world, moment);
      await world.clock.advance(2 * HOUR);
      world.restart();
      await world.run(4 * MINUTE);
      expect(pairsOf(world).map(Boolean)).to.deep.equal([false, true]);
    });

  it('ends one run and begins the next with the same figure, if the next starts at once', async () => {
    const { world, before } = await startFirstRun();
    await runUntil(world, 'Settling');
    world.apply('lab', { annotations: { 'pve-cslb.io/requested-at': 'now' } });
    await world.run(MINUTE, () => statusOf(world).activity !== 'Settling');
    expect(statusOf(world).activity).to.equal('Migrating');
    const between = statusOf(world).imbalance?.value;
    await runUntil(world, 'Idle');
    expect(pairsOf(world)).to.deep.equal([
      { before, after: between },
      { before: between, after: statusOf(world).imbalance?.value },
    ]);
  });

  it('is absent if the spec changes during the run', async () => {
    const { world } = await startFirstRun();
    world.apply('lab', { spec: { maxMigrations: 1, weights: { cpu: 90, memory: 10 }, mode: 'DryRun' } });
    await runUntil(world, 'DryRun');
    expect(pairsOf(world)).to.deep.equal([undefined]);
  });

  it('is absent if a maintenance begins to drain a node first, and from the migrations of that maintenance @extended', async () => {
    const { world } = await startFirstRun();
    world.maintain({ action: 'Drain', nodes: ['pve3'] });
    await world.run(30 * MINUTE);
    const { history: drained = [] } = world.maintenance().status ?? {};
    expect(pairsOf(world)[0]).to.equal(undefined);
    expect([...new Set(drained.map(({ imbalance }) => imbalance))]).to.deep.equal([undefined]);
  });

  it('is absent from a run that the last release has started, and the next run has it', async () => {
    const { world } = await startFirstRun();
    world.editStatus('lab', ({ unmeasuredRun: _, ...status }) => status);
    world.restart();
    await world.run(9 * MINUTE);
    expect(pairsOf(world).map(Boolean)).to.deep.equal([false, true]);
  });

  it('costs no write after a run', async () => {
    const { world } = await startFirstRun();
    await runUntil(world, 'Settling');
    expect(await countWrites(world, 3 * MINUTE)).to.equal(1);
    expect(pairsOf(world).map(Boolean)).to.deep.equal([true]);
  });

  it('leaves the status at one write per evaluation at rest @extended', async () => {
    const { world } = await startFirstRun({});
    await world.run(2 * HOUR);
    expect([isBalanced(world), history(world).length > 0]).to.deep.equal([true, true]);
    expect(await countWrites(world, HOUR)).to.equal(12);
  });
});
