// @extended: It is slow.
import { expect } from 'chai';
import { STOPPED } from '../../../../src/api/resource.ts';
import { stateOf as conditionOf, isObserved } from '../../../support/lab/lab-objects.ts';
import { HOUR, MINUTE, outdatedWorld, runUntil } from '../../../support/maintenance/recovery-world.ts';
import { expectNoHarm, rebooted } from '../../../support/policies/maintenance-assertions.ts';
import { createPolicyWorld, type PolicyWorld } from '../../../support/policies/policy-world.ts';
import { kstatus } from '../../../support/third-party/kstatus.ts';

const SINCE = '2026-01-01T00:00:00Z';
const STOP = { [STOPPED]: SINCE };
const AUTOMATIC = { mode: 'Automatic', stabilization: { window: '0s' } };

async function migratingWorld(): Promise<PolicyWorld> {
  const world = createPolicyWorld();
  for (let vmid = 100; vmid < 120; vmid += 1) world.proxmox.course(vmid, { milliseconds: 20 * MINUTE });
  world.apply('lab', { spec: AUTOMATIC });
  expect(await world.run(HOUR, () => world.policy().status?.migrations?.[0]?.upid !== undefined)).to.equal(
    true,
  );
  return world;
}

describe('the stop annotation', () => {
  it('ends a run through syncs and restarts, and the policy continues once it is removed', async () => {
    const world = await migratingWorld();
    const started = world.proxmox.requests.length;
    world.apply('lab', { annotations: STOP });
    await world.run(5_000);
    expect(world.policy().status?.suspension).to.include({ cause: 'Stop', since: SINCE });
    world.apply('lab', { spec: { ...AUTOMATIC, suspend: false } });
    world.restart();
    await world.run(HOUR);
    expect(conditionOf(world.policy(), 'Ready')).to.equal('True Suspended');
    expect(world.proxmox.requests).to.have.lengthOf(started);

    const policy = world.policy();
    world.api.put({ ...policy, metadata: { ...policy.metadata, annotations: {} } });
    world.enqueue();
    await world.run(5_000);
    expect(world.policy().status).to.not.have.property('suspension');
    expect(conditionOf(world.policy(), 'Ready')).to.not.equal('True Suspended');
  });

  it('stops with a value that is no time, and is confirmed without a cluster', async () => {
    const world = createPolicyWorld();
    world.removeCluster();
    world.apply('lab', { annotations: { [STOPPED]: '' } });
    await world.run(HOUR);
    expect(world.policy().status?.suspension).to.include({ cause: 'Stop', since: SINCE });
  });

  it("prevents a reboot if it arrives while the operator waits for the node's turn", async () => {
    const world = outdatedWorld(0);
    world.proxmox.power.mayLock = false;
    world.maintain({ nodes: ['pve2'] });
    // One reconcile waits most of a minute for the time slot, so the stop needs a timer of its own.
    const stopping = world.clock.sleep(30_000).then(() => {
      const maintenance = world.maintenance();
      expect(maintenance.status?.nodes?.[0]?.state).to.equal('Drained');
      world.api.put({ ...maintenance, metadata: { ...maintenance.metadata, annotations: STOP } });
    });
    await Promise.all([stopping, world.run(HOUR)]);
    expect(rebooted(world)).to.deep.equal([]);
    expect(conditionOf(world.maintenance(), 'Ready')).to.equal('True Suspended');
  });

  for (const [state, reboots] of [
    ['Draining', 0],
    ['Drained', 0],
    ['Rebooting', 1],
    ['Settling', 1],
    ['Returning', 1],
  ] as const) {
    it(`lets a maintenance start nothing more, and leaves no node down, if it is ${state}`, async () => {
      const world = outdatedWorld(4);
      const spec = { afterwards: 'Return' };
      world.maintain(spec);
      await runUntil(world, state);
      const started = world.proxmox.requests.length;
      world.maintain(spec, 'kernel', STOP);
      await world.run(6 * HOUR);
      expect(rebooted(world)).to.have.lengthOf(reboots);
      expect(world.proxmox.requests).to.have.lengthOf(started);
      expect(conditionOf(world.maintenance(), 'Ready')).to.equal('True Suspended');
      expect(world.maintenance().status).to.not.have.any.keys('hold', 'reboot');
      expectNoHarm(world);
    });
  }
});

describe('a changed maintenance', () => {
  const PVE3 = { nodes: ['pve3'], onlyIf: 'Always' };

  for (const [change, before] of Object.entries({
    'is resumed': { ...PVE3, suspend: true },
    'gets a reason to reboot': { ...PVE3, onlyIf: 'KernelOutdated' },
  })) {
    it(`waits for an exclusion of the same commit when it ${change}`, async () => {
      const world = createPolicyWorld();
      world.maintain(before);
      await world.run(HOUR);
      world.maintain(PVE3);
      await world.run(8_000);
      world.apply('lab', { spec: { mode: 'DryRun', exclusions: { vmids: [300] } } });
      await world.run(HOUR);
      expect(world.proxmox.requests).to.deep.equal([]);
      expect(conditionOf(world.maintenance(), 'Ready')).to.equal('False GuestsLeft');
    });
  }

  it('obeys a suspend at once, even while it waits after an earlier change', async () => {
    const world = createPolicyWorld();
    world.maintain({ ...PVE3, suspend: true });
    await world.run(HOUR);
    world.maintain(PVE3);
    await world.run(2_000);
    world.maintain({ ...PVE3, suspend: true });
    await world.run(1_000);
    expect(conditionOf(world.maintenance(), 'Ready')).to.equal('True Suspended');
  });
});

describe("a policy's health", () => {
  it("is Current after a change while the statistics lag behind a maintenance's migration", async () => {
    const world = outdatedWorld(4);
    world.apply('lab', { spec: { mode: 'DryRun' } });
    world.maintain();
    expect(await world.run(HOUR, () => world.maintenance().status?.history?.[0] !== undefined)).to.equal(
      true,
    );
    world.apply('lab', { spec: { mode: 'DryRun', suspend: true } });
    await world.run(2_000);
    expect([kstatus(world.policy()), isObserved(world.policy())]).to.deep.equal(['Current', true]);
    expect(conditionOf(world.policy(), 'Balanced')).to.equal('Unknown Progressing');
  });

  it('is Current after a change during a migration, while Balanced waits for an evaluation', async () => {
    const world = await migratingWorld();
    const evaluated = world.policy().status?.lastEvaluationTime;
    world.apply('lab', { spec: { ...AUTOMATIC, tolerance: '100%' } });
    await world.run(5_000);
    expect([kstatus(world.policy()), isObserved(world.policy())]).to.deep.equal(['Current', true]);
    expect(world.policy().status?.migrations).to.not.be.empty;
    expect(
      await world.run(HOUR, () => conditionOf(world.policy(), 'Balanced')?.startsWith('True') === true),
    ).to.equal(true);
    expect(world.policy().status?.lastEvaluationTime).to.not.equal(evaluated);
  });

  it('is Failed after a change to an invalid window during a migration', async () => {
    const world = await migratingWorld();
    world.apply('lab', { spec: { ...AUTOMATIC, windows: [{ schedule: '0 0 30 2 *', duration: '1h' }] } });
    await world.run(5_000);
    expect(kstatus(world.policy())).to.equal('Failed');
  });

  it('is InProgress for a minute without its PveCluster, and then Failed', async () => {
    const world = createPolicyWorld();
    world.removeCluster();
    world.apply();
    await world.run(50_000);
    expect(kstatus(world.policy())).to.equal('InProgress');
    await world.run(20_000);
    expect(kstatus(world.policy())).to.equal('Failed');
  });
});
