// @extended: It is slow.
import { expect } from 'chai';
import { formatTime } from '../../../../src/lib/timestamp.ts';
import {
  addManualGuest,
  BOUND,
  boundWorld,
  conditionMessage,
  expectCleanEnd,
  HOUR,
  MINUTE,
  outdatedWorld,
  PVE1,
  restore,
  runUntil,
} from '../../../support/maintenance/recovery-world.ts';
import {
  guestsOn,
  isComplete,
  maintenanceCondition,
  rebooted,
} from '../../../support/policies/maintenance-assertions.ts';
import { checkpointData } from '../../../support/policies/own-namespace.ts';

describe('a maintenance that is restored from a Kubernetes backup', () => {
  for (const [saved, restored] of [
    ['Draining', 'Draining'],
    ['Draining', 'Rebooting'],
    ['Drained', 'Settling'],
    ['Rebooting', 'Rebooting'],
  ] as const) {
    it(`keeps its lock and reboots once if the backup shows the node as ${saved} and the node is now ${restored}`, async () => {
      const world = boundWorld();
      world.maintain(PVE1);
      await runUntil(world, saved);
      const backup = world.maintenance();
      await runUntil(world, restored);
      restore(world, backup);
      await expectCleanEnd(world);
      expect(rebooted(world)).to.deep.equal(['pve1']);
      expect(world.events.map(({ reason }) => reason)).not.to.include('ClusterHeld');
    });
  }

  for (const restored of ['Rebooting', 'Done']) {
    it(`finishes the reboot from a checkpoint if the backup has no status and the node is now ${restored}`, async () => {
      const world = boundWorld();
      world.maintain(PVE1);
      await runUntil(world, 'Rebooting');
      const checkpoints = checkpointData(world.ownApi);
      await runUntil(world, restored);
      await world.run(MINUTE);
      restore(world, { spec: world.maintenance().spec }, checkpoints);
      await expectCleanEnd(world);
      expect(rebooted(world)).to.deep.equal(['pve1']);
      expect(world.proxmox.power.starts).to.deep.equal([BOUND]);
    });
  }

  it('finishes a reboot that is stored only in the lock, even if the maintenance is deleted before its first reconcile', async () => {
    const world = boundWorld();
    world.maintain(PVE1);
    await runUntil(world, 'Draining');
    const backup = world.maintenance();
    await runUntil(world, 'Rebooting');
    restore(world, backup);
    const restored = world.maintenance();
    world.api.put({ ...restored, metadata: { ...restored.metadata, finalizers: ['pve-cslb.io/reboot'] } });
    world.removeMaintenance();
    await world.run(HOUR);
    expect(world.proxmox.power.starts).to.deep.equal([BOUND]);
    expect([world.proxmox.power.lock, world.api.all('NodeMaintenance')]).to.deep.equal([undefined, []]);
  });

  it('does not drain a finished node again although the restored status says Draining', async () => {
    const world = outdatedWorld(4);
    world.maintain({ ...PVE1, afterwards: 'Return' });
    await runUntil(world, 'Draining');
    const backup = world.maintenance();
    await expectCleanEnd(world);
    const migrations = world.proxmox.requests.length;
    restore(world, backup);
    await expectCleanEnd(world);
    expect(world.proxmox.requests).to.have.length(migrations);
  });

  it('recognizes its lock by status.reboot if an older version wrote the status', async () => {
    const world = boundWorld();
    world.maintain(PVE1);
    await runUntil(world, 'Rebooting');
    const { spec, status: { hold: _, ...status } = {} } = world.maintenance();
    restore(world, { spec, status });
    await expectCleanEnd(world);
  });

  it('finishes the reboot with what is stored in the lock if its UID is the same but its status is lost', async () => {
    const world = boundWorld();
    world.maintain(PVE1);
    await runUntil(world, 'Rebooting');
    world.wipeMaintenance();
    world.restart();
    await expectCleanEnd(world);
  });

  it('without its status stalls and gives the commands that start the stopped guests, although no node needs a reboot any more', async () => {
    const world = boundWorld();
    world.maintain(PVE1);
    await runUntil(world, 'Rebooting');
    restore(world, { spec: world.maintenance().spec });
    expect(await world.run(15 * MINUTE, () => isComplete(world))).to.equal(false);
    expect(maintenanceCondition(world, 'Stalled')).to.equal(undefined);
    await world.run(15 * MINUTE);
    expect(conditionMessage(world, 'Stalled')).to.contain(
      'Start them first: `pvesh create /nodes/pve1/startall --force 1 --vms 900`. Remove its lock: `pvesh delete /pools/pve-cslb-reboot`.',
    );
    addManualGuest(world, BOUND);
    world.proxmox.power.lock = undefined;
    await expectCleanEnd(world);
  });

  it('without its status waits until the lock that it took before the restore expires, and then completes', async () => {
    const world = boundWorld();
    world.maintain(PVE1);
    await runUntil(world, 'Draining');
    restore(world, { spec: world.maintenance().spec });
    await world.run(25 * MINUTE);
    expect(maintenanceCondition(world, 'Ready')).to.equal('False ClusterHeld');
    await expectCleanEnd(world);
  });

  it('with onlyIf: BootedBefore reboots no node twice, because reboots start only after spec.bootedBefore', async () => {
    const world = outdatedWorld(0);
    world.maintain({ onlyIf: 'BootedBefore', bootedBefore: formatTime(world.proxmox.now() + HOUR) });
    await world.run(HOUR - MINUTE);
    expect(rebooted(world)).to.deep.equal([]);
    await world.run(HOUR);
    expect(isComplete(world)).to.equal(true);
    restore(world, { spec: world.maintenance().spec });
    await expectCleanEnd(world);
    expect(rebooted(world)).to.deep.equal(['pve1', 'pve2', 'pve3']);
  });

  for (const mode of ['Automatic', 'DryRun'] as const) {
    it(`respects the exclusions of a DryRun policy even if an older ${mode} policy exists`, async () => {
      const world = outdatedWorld();
      world.apply('first', { spec: { mode, exclusions: { vmids: [101] } } });
      await world.run(2_000);
      world.apply('second', { spec: { mode: 'DryRun', exclusions: { vmids: [100] } } });
      world.maintain({ nodes: ['pve1', 'pve2'] });
      await world.run(HOUR);
      expect(rebooted(world)).to.deep.equal([]);
    });
  }

  it("respects a newer policy's required rule even if an older policy has a rule of the same name", async () => {
    const world = outdatedWorld();
    const pinning = (vmid: number, node: string) => ({
      rules: [{ name: 'licence', type: 'Pin' as const, guests: { vmids: [vmid] }, nodes: [node] }],
    });
    world.apply('experiment', { spec: { mode: 'DryRun', placement: pinning(101, 'pve2') } });
    await world.run(2_000);
    world.apply('production', { spec: { placement: pinning(100, 'pve1') } });
    world.maintain({ nodes: ['pve1'] });
    await world.run(5 * MINUTE);
    expect(guestsOn(world, 'pve1')).to.deep.equal([100]);
    expect(conditionMessage(world, 'Stalled')).to.include('licence');
  });

  for (const order of [
    ['production', 'experiment', 'kernel'],
    ['experiment', 'production', 'kernel'],
    ['experiment', 'kernel', 'production'],
  ] as const) {
    it(`respects the exclusion in the policy 'production' if the objects are created in the order ${order.map((name) => (name === 'kernel' ? 'maintenance' : `policy '${name}'`)).join(', ')}`, async () => {
      const world = outdatedWorld();
      const create = {
        production: () => world.apply('production', { spec: { exclusions: { vmids: [100] } } }),
        experiment: () => world.apply('experiment', { spec: { mode: 'DryRun' } }),
        kernel: () => world.maintain(PVE1),
      };
      for (const name of order) {
        create[name]();
        await world.run(2_000);
      }
      await world.run(5 * MINUTE);
      expect(guestsOn(world, 'pve1')).to.deep.equal([100]);
      expect(maintenanceCondition(world, 'Stalled')).to.equal('True GuestsLeft');
    });
  }
});
