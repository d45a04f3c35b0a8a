// @extended: It runs policies and drains on the simulator.

import { expect } from 'chai';
import { balancingWorlds } from '../../support/maintenance/balancing-world.ts';
import { guestsOn, type HarmWorld, harmWorlds } from '../../support/maintenance/harm-world.ts';
import { outdatedCluster } from '../../support/maintenance/host-world.ts';
import { container, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const DRAIN = { action: 'Drain', nodes: ['pve1'], migration: { containers: 'Restart' } };

/** Does what `remote-migrate` does without `--delete`: the original stays stopped and locked, also after a late `error`. */
async function moveToAnotherCluster(world: HarmWorld, vmid: number, error?: string): Promise<void> {
  const { node, type } = world.guest(vmid) ?? expect.fail();
  const task = { node, id: String(vmid), user: 'root@pam', durationMs: 125_000, error };
  world.control.runTask({ ...task, type: type === 'qemu' ? 'qmigrate' : 'vzmigrate' });
  world.control.lockGuest(vmid, 'migrate');
  await world.minutes(2);
  world.control.setGuestStatus(vmid, 'stopped');
  await world.pass(5_000);
}

function expectNoAlarm(world: HarmWorld): void {
  expect([...world.harmed(), ...world.possiblyHarmed(), ...world.events('GuestHarmed')]).to.deep.equal([]);
}

describe('a guest that a user moves to another cluster during its watch', () => {
  const openDrain = harmWorlds();
  const openPolicy = balancingWorlds();

  for (const [kind, make] of Object.entries({ 'a VM': vm, 'a container': container }))
    for (const isUnlocked of [false, true])
      it(`is not harmed, if it is ${kind} whose original ${isUnlocked ? 'a tool unlocks' : 'stays locked'}${searchUnless(isUnlocked === (make === container))}`, async () => {
        const world = await openDrain(outdatedCluster(guestsOn(make, [1])), DRAIN);
        await world.finish(10);
        await moveToAnotherCluster(world, 100);
        if (isUnlocked) world.control.unlockGuest(100);
        await world.minutes(2);
        expectNoAlarm(world);
        expect(world.status().history?.map(({ outcome }) => outcome)).to.deep.equal(['Succeeded']);
      });

  it('is named as a possible original before the unlock, if that migration fails after its handover', async () => {
    const world = await openDrain(outdatedCluster(guestsOn(vm, [1])), DRAIN);
    await world.finish(10);
    await moveToAnotherCluster(world, 100, 'migration problems');
    await world.minutes(2);
    expect(world.stalled()?.message).to.match(/^[^`]*another cluster[^`]*must stay off[^`]*`qm unlock 100/);
  });

  it('is not suspected if the guest is stopped without a lock or a migration', async () => {
    const world = await openDrain(outdatedCluster(guestsOn(vm, [1])), DRAIN);
    await world.finish(10);
    world.control.harmGuest(100, 'crash');
    await world.minutes(2);
    expect(world.stalled()?.message).to.include('`qm start 100`').and.not.include('another cluster');
  });

  it('is not harmed, and no longer listed, if it had powered itself off before', async () => {
    const world = await openPolicy();
    world.control.addHarm({ effect: 'power-off', when: 'arrival', after: '1m', times: 1 });
    await world.untilListed(30);
    const { vmid } = world.possiblyHarmed()[0] ?? expect.fail();
    await moveToAnotherCluster(world, vmid);
    await world.minutes(6);
    expectNoAlarm(world);
  });
});
