import { expect } from 'chai';
import { STOPPED } from '../../../../../src/api/resource.ts';
import { conditionOf, messageOf } from '../../../../support/policies/policy-assertions.ts';
import { createPolicyWorld, type PolicyWorld } from '../../../../support/policies/policy-world.ts';

const MINUTE_MS = 60_000;
const SPEC = { interval: '1h', migration: { concurrency: { total: 1, perNode: 1 } } };
const IDLE = { ...SPEC, tolerance: '100%' };

/** The policy `lab` waits for `old`. A migration of the first guest takes ten minutes. */
async function heldBy(spec: object): Promise<PolicyWorld> {
  const world = createPolicyWorld();
  world.proxmox.course(100, { milliseconds: 10 * MINUTE_MS });
  world.apply('old', { spec, creationTimestamp: '2024-01-01T00:00:00Z' });
  world.apply('lab', { spec: SPEC });
  await world.run(MINUTE_MS);
  expect(conditionOf(world, 'Ready')).to.equal('True ClusterHeld');
  return world;
}

const migratesWithin = (world: PolicyWorld, minutes: number) =>
  world.run(minutes * MINUTE_MS, () => world.policy().status?.activity === 'Migrating');

describe('a policy that reports ClusterHeld', () => {
  const changes: Readonly<Record<string, (world: PolicyWorld) => void>> = {
    deleted: (world) => world.remove('old'),
    'deleted, but kept by a finalizer': (world) => world.markDeleted('old'),
    'deleted while the operator is down'(world) {
      world.remove('old');
      world.restart();
    },
    suspended: (world) => world.apply('old', { spec: { ...IDLE, suspend: true } }),
    stopped: (world) => world.apply('old', { annotations: { [STOPPED]: 'true' } }),
    'made a dry run': (world) => world.apply('old', { spec: { ...IDLE, mode: 'DryRun' } }),
  };
  for (const [change, apply] of Object.entries(changes)) {
    it(`migrates within two minutes after the holder is ${change}`, async () => {
      const world = await heldBy(IDLE);
      apply(world);
      expect(await migratesWithin(world, 2)).to.equal(true);
    });
  }

  it('asks Proxmox nothing while the holder stays, and advises to suspend the holder', async () => {
    const world = await heldBy(IDLE);
    const { length } = world.proxmox.calls;
    await world.run(30 * MINUTE_MS);

    expect(world.proxmox.calls).to.have.lengthOf(length);
    expect(messageOf(world, 'Ready')).to.include('If this policy should act instead, suspend the other one.');
  });

  it('names the next holder within two minutes after the first is deleted', async () => {
    const world = await heldBy(IDLE);
    world.apply('next', { spec: IDLE, creationTimestamp: '2025-01-01T00:00:00Z' });
    world.remove('old');
    await world.run(2 * MINUTE_MS);

    expect(messageOf(world, 'Ready')).to.include("'lab/next' acts");
  });

  it('waits only for the running migration of a suspended holder, and says so @extended', async () => {
    const world = await heldBy(SPEC);
    world.apply('old', { spec: { ...SPEC, suspend: true } });

    expect(await migratesWithin(world, 8)).to.equal(false);
    expect(messageOf(world, 'Ready')).to.include('its migrations have finished').and.not.include('suspend');
    expect(await migratesWithin(world, 3)).to.equal(true);
  });

  it('waits only for the running migration of a deleted holder', async () => {
    const world = await heldBy(SPEC);
    world.remove('old');

    expect(await migratesWithin(world, 8)).to.equal(false);
    expect(conditionOf(world, 'Ready')).to.equal('True ClusterHeld');
    expect(messageOf(world, 'Ready')).to.include("BalancePolicy 'old' was deleted");
    expect(await migratesWithin(world, 3)).to.equal(true);
  });
});
