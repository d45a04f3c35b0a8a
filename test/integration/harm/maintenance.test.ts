// @extended: It runs many variants on the simulator.

import { expect } from 'chai';
import { findCondition } from '../../../src/api/condition-updates.ts';
import { guestsOn, type HarmWorld, harmWorlds } from '../../support/maintenance/harm-world.ts';
import { NEW_KERNEL, outdatedCluster } from '../../support/maintenance/host-world.ts';
import {
  container,
  HA,
  MAINTENANCE_PRIVILEGES,
  ON_ZFS,
  ordinaryCluster,
  vm,
} from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const RESTART = { migration: { containers: 'Restart', localDisks: true } };
const DRAIN = { action: 'Drain', nodes: ['pve1'] };

/** Lets time pass, and fails if the maintenance is complete at any moment. */
async function expectNeverComplete(world: HarmWorld, minutes: number): Promise<void> {
  expect(await world.finish(minutes)).to.equal(false);
  expect(world.stalled()).to.include({ reason: 'GuestHarmed' });
}

describe('a rolling reboot into a kernel that harms guests', () => {
  const open = harmWorlds();

  for (const effect of ['crash', 'freeze'] as const) {
    it(`stalls at the ${effect} of the first VM, reboots no second node, and names the old and the new kernel${searchUnless(effect === 'crash')}`, async () => {
      const world = await open(outdatedCluster(guestsOn(vm, [4, 4, 4])));
      world.control.addHarm({ effect, fromNextBoot: true, after: '1m' });
      await expectNeverComplete(world, 30);
      expect(world.rebooted()).to.have.lengthOf(1);
      expect(world.simulator.cluster.harms()).to.have.lengthOf(1);
      expect(world.stalled()?.message).to.contain(NEW_KERNEL).and.contain('before its reboot');
    });
  }

  it('does not reboot the second node even if its only guest crashes 80 seconds after migrating', async () => {
    const world = await open(outdatedCluster(guestsOn(vm, [0, 1, 4])));
    world.control.addHarm({ effect: 'crash', fromNextBoot: true, after: '80s' });
    await expectNeverComplete(world, 20);
    expect(world.rebooted()).to.deep.equal(['pve1']);
  });

  it("reboots no second node if the first node's containers exit after being started again", async () => {
    const guests = guestsOn(container, [2, 2, 2], { ...ON_ZFS, config: { onboot: 1 } });
    const world = await open(outdatedCluster(guests), { guestsThatCannotMove: 'Shutdown' });
    world.control.addHarm({ effect: 'crash', fromNextBoot: true, after: '90s' });
    await expectNeverComplete(world, 25);
    expect(world.rebooted()).to.have.lengthOf(1);
    expect(world.harmed()).to.have.lengthOf(2);
    expect(world.stalled()?.message).to.contain('after the reboot of').and.contain('`pct start ');
  });

  it('lists a container as harmed if it exits seconds after the operator has started it', async () => {
    const world = await open(outdatedCluster(guestsOn(container, [1], ON_ZFS)), {
      guestsThatCannotMove: 'Shutdown',
      nodes: ['pve1'],
    });
    world.control.addHarm({ effect: 'crash', fromNextBoot: true, after: '2s' });
    await expectNeverComplete(world, 20);
    expect(world.harmed().map(({ vmid }) => vmid)).to.deep.equal([100]);
  });

  it('reboots no second node if a VM crashes after HA has moved it back to the rebooted node', async () => {
    const rules = [
      {
        name: 'home',
        type: 'node-affinity',
        resources: ['vm:100'],
        nodes: ['pve1:2', 'pve2:1', 'pve3:1'],
      } as const,
    ];
    const guests = [vm(100, 'pve1', 4, HA), ...guestsOn(vm, [0, 2, 2])];
    const world = await open(
      outdatedCluster(guests, { options: { ha: { shutdown_policy: 'migrate' } }, ha: { rules } }),
    );
    world.control.addHarm({ effect: 'crash', fromNextBoot: true, vmid: 100, after: '1m' });
    await expectNeverComplete(world, 15);
    expect(world.rebooted()).to.deep.equal(['pve1']);
    expect(world.harmed()[0]).to.include({ vmid: 100, state: 'Restarted' });
  });

  it('reboots no second node if a container fails to start on the rebooted node', async () => {
    const world = await open(outdatedCluster(guestsOn(container, [2, 2, 2])), RESTART);
    world.control.addBootFault({ node: 'pve1', failStarts: true });
    await expectNeverComplete(world, 25);
    expect(world.rebooted()).to.deep.equal(['pve1']);
    expect(world.harmed()).to.have.lengthOf(1);
    expect(world.down()).to.deep.equal([]);
  });

  it('stays stalled after the harm is accepted, but lets another maintenance drain the broken node', async () => {
    const world = await open(outdatedCluster(guestsOn(vm, [2, 2, 2])));
    world.control.addHarm({ effect: 'crash', fromNextBoot: true, after: '1m' });
    await world.settle(30);
    const [broken] = world.rebooted();
    world.maintain({ clusterRef: { name: 'soak' }, action: 'Drain', nodes: [broken] }, 'rescue');
    const rescue = (type: 'Stalled' | 'Complete') =>
      findCondition(world.maintenance('rescue').status?.conditions, type);
    await world.minutes(2);
    expect(rescue('Stalled')).to.include({ reason: 'GuestHarmed' });

    world.accept(world.stalled()?.message);
    expect(await world.minutes(10, () => rescue('Complete')?.status === 'True')).to.equal(true);
    await world.minutes(5);
    expect(world.rebooted()).to.deep.equal([broken]);
    expect(world.stalled()).to.include({ reason: 'NodeDegraded' });
  });
});

describe('a drain', () => {
  const open = harmWorlds();

  it('is complete 90 seconds after its last migration, and not much later', async () => {
    const world = await open(outdatedCluster(guestsOn(vm, [3])), DRAIN);
    expect(await world.finish(20)).to.equal(true);
    const last = Math.max(...world.migrations().map(({ endTime = 0 }) => endTime));
    expect((world.clock.now() - last) / 1_000).to.be.within(90, 105);
  });

  it('stalls if a VM crashes on its source during the migration, and does not move that VM as a stopped guest', async () => {
    const world = await open(outdatedCluster(guestsOn(vm, [3])), DRAIN);
    world.control.addHarm({ effect: 'crash', when: 'departure', times: 1 });
    await expectNeverComplete(world, 20);
    expect(world.migrations()).to.have.lengthOf(1);
    expect(world.harmed()[0]).to.include({ node: 'pve1', state: 'Stopped' });
  });

  it('records a migration as Failed if it leaves the guest locked, and continues once the guest is unlocked', async () => {
    const world = await open(outdatedCluster(guestsOn(vm, [1])), DRAIN);
    world.control.failNextMigration(100, 'migration problems', 'failed to clear migrate lock', 'locked');
    await expectNeverComplete(world, 5);
    expect(world.status().history?.[0]?.outcome).to.equal('Failed');
    expect(world.status().history?.[0]?.message).to.contain('locked');
    expect(world.stalled()?.message).to.contain('`qm unlock 100`');
    world.control.unlockGuest(100);
    expect(await world.finish(5)).to.equal(true);
  });

  it('suggests `pct unlock` and then `pct start`, and starts nothing itself, if a killed task leaves a container locked', async () => {
    const world = await open(outdatedCluster(guestsOn(container, [2])), { ...DRAIN, ...RESTART });
    for (const vmid of [100, 101]) world.control.failNextMigration(vmid, 'unexpected status');
    await expectNeverComplete(world, 15);
    const [{ vmid } = { vmid: 0 }] = world.harmed();
    expect(world.stalled()?.message).to.contain(`\`pct unlock ${vmid} && pct start ${vmid}\` on pve1`);
    expect(world.down()).to.have.lengthOf(1);
    expect(world.simulator.requests().filter(({ path }) => path.endsWith('/startall'))).to.deep.equal([]);
  });

  it('lists an HA container as harmed if it does not start again after its failed migration', async () => {
    const world = await open(outdatedCluster(guestsOn(container, [1], HA)), { ...DRAIN, ...RESTART });
    world.control.failNextMigration(100, 'migration aborted');
    for (const node of ['pve1', 'pve2', 'pve3']) world.control.failStarts(node);
    expect(await world.untilHarmed(6)).to.equal(true);
    expect(world.harmed()[0]).to.include({ vmid: 100 });
  });

  it('has its migrated guests watched even after the drain is deleted, so that a later crash stalls a policy', async () => {
    const world = await open(outdatedCluster(guestsOn(vm, [1])), DRAIN);
    world.control.addHarm({ effect: 'crash', after: '5m' });
    await world.finish(10);
    world.removeMaintenance();
    world.operators.leader()?.kill();
    expect(await world.untilHarmed(10)).to.equal(true);
    expect(world.view().problems[0]).to.include({ kind: 'GuestHarmed', severity: 'Critical' });
    world.balance();
    await world.minutes(1);
    expect(world.policyStalled()).to.include({ reason: 'GuestHarmed' });
  });

  it('has a migrating guest watched for harm even if the drain is deleted during that migration', async () => {
    const world = await open(outdatedCluster(guestsOn(vm, [1])), DRAIN);
    world.control.addHarm({ effect: 'crash', after: '1m' });
    await world.minutes(10, () => world.migrations().length > 0);
    world.removeMaintenance();
    expect(await world.untilHarmed(10)).to.equal(true);
    expect(world.harmed()[0]).to.include({ vmid: 100, node: world.guest(100)?.node });
  });
});

describe("when a migration times out waiting for a container's shutdown and the container stops later, the container", () => {
  const open = harmWorlds();
  const slow = [container(100, 'pve1', 2, { ...ON_ZFS, shutdown: '385s' })];
  const starts = (world: HarmWorld) =>
    world.simulator.requests().filter(({ path }) => path.endsWith('/startall'));

  it('is started once on its source, and its node is not rebooted meanwhile', async () => {
    const world = await open(outdatedCluster(slow), { ...RESTART, nodes: ['pve1'] });
    await world.minutes(15, () => starts(world).length > 0);
    await world.minutes(3);
    expect(world.guest(100)).to.include({ status: 'running', node: 'pve1' });
    expect(starts(world)).to.have.lengthOf(1);
    expect(world.harmed()).to.deep.equal([]);
    expect(world.rebooted()).to.deep.equal([]);
    expect(world.events('ContainerStopped')).to.have.lengthOf(1);
  });

  it('is listed as harmed, and not started a second time, if it crashes after its start', async () => {
    const world = await open(outdatedCluster(slow), { ...DRAIN, ...RESTART });
    world.control.addHarm({ effect: 'crash', when: 'start', after: '10s' });
    await expectNeverComplete(world, 20);
    expect(starts(world)).to.have.lengthOf(1);
  });

  it('is listed as harmed, and gets no start request, if the token lacks VM.PowerMgmt', async () => {
    const privileges = MAINTENANCE_PRIVILEGES.filter((name) => name !== 'VM.PowerMgmt');
    const world = await open(ordinaryCluster(slow, {}, privileges), { ...DRAIN, ...RESTART });
    await expectNeverComplete(world, 25);
    expect(starts(world)).to.deep.equal([]);
    expect(world.guest(100)).to.include({ status: 'stopped', node: 'pve1' });
    expect(world.stalled()?.message).to.contain('`pct start 100` on pve1');
  });
});
