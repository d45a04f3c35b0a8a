// @extended: It is slow.
import { expect } from 'chai';
import { findCondition } from '../../../src/api/condition-updates.ts';
import { STOPPED } from '../../../src/api/resource.ts';
import { leftGuestMessages } from '../../../src/operator/maintenance-lifecycle/stranded-guests.ts';
import { answerGate, gateOf } from '../../support/maintenance/gate-answers.ts';
import { gatedMaintenance } from '../../support/maintenance/gated-maintenance.ts';
import { addBoundGuest } from '../../support/maintenance/meddling-person.ts';
import { isComplete, isLeaving, stateOf } from '../../support/policies/maintenance-assertions.ts';
import { createPolicyWorld, type PolicyWorld } from '../../support/policies/policy-world.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const DRAIN = { nodes: ['pve3'], action: 'Drain' };

function named({ events }: PolicyWorld): string {
  return events.flatMap(({ reason, message }) => (reason === 'GuestsLeftBehind' ? message : [])).join('\n');
}

describe('a drain', () => {
  async function halfDrained(mayLock = true) {
    const world = createPolicyWorld();
    const { power, guests } = world.proxmox;
    power.mayLock = mayLock;
    const vmids = [900, 901, 902];
    for (const vmid of vmids) {
      world.proxmox.addGuest(vmid, 'pve3');
      power.mayStop.set(vmid, 'ByHand');
    }
    world.maintain({ ...DRAIN, timeouts: { drain: '30m', reboot: '5m' } });
    await world.run(HOUR, () => stateOf(world, 'pve3') === 'Draining');
    await world.clock.advance(5 * MINUTE);
    return { world, power, down: () => vmids.filter((vmid) => guests.get(vmid)?.status !== 'running') };
  }

  async function expectCompletion(world: PolicyWorld) {
    await world.run(2 * HOUR, () => isComplete(world));
    expect(isComplete(world), JSON.stringify(world.maintenance().status?.conditions)).to.equal(true);
    expect(world.proxmox.power.lock).to.equal(undefined);
    expect(world.violations).to.deep.equal([]);
  }

  for (const fault of ['is not permitted', 'is rejected', 'fails'] as const)
    it(`completes after a reboot by hand, and names the guests whose start ${fault}`, async () => {
      const { world, power, down } = await halfDrained(fault !== 'is not permitted');
      power.rebootByHand('pve3');
      if (fault === 'is not permitted') power.missingPrivileges = ['VM.PowerMgmt on /vms'];
      else if (fault === 'is rejected') power.faults.set('pve3', 'Refused');
      else for (const vmid of down()) power.failingStarts.add(vmid);
      await expectCompletion(world);
      expect(down()).not.to.deep.equal([]);
      for (const vmid of down()) expect(named(world)).to.include(`qm start ${vmid}`);
      const { conditions } = world.maintenance().status ?? {};
      expect(findCondition(conditions, 'GuestsInterrupted')?.message).to.equal(named(world));
    });

  for (const state of ['Draining', 'Settling'])
    it(`stalls without the lock if its node dies while ${state}, and completes once the node is back`, async () => {
      const { world, power } = await halfDrained();
      if (state === 'Settling') power.rebootByHand('pve3');
      expect(await world.run(HOUR, () => stateOf(world, 'pve3') === state)).to.equal(true);
      world.proxmox.offline.add('pve3');
      await world.run(3 * MINUTE);
      for (const guest of world.proxmox.guests.values())
        if (guest.node === 'pve3') Object.assign(guest, { node: 'pve1', status: 'running' });
      await world.run(3 * HOUR, () => stateOf(world, 'pve3') === 'Failed');
      expect([stateOf(world, 'pve3'), power.lock]).to.deep.equal(['Failed', undefined]);
      world.proxmox.offline.delete('pve3');
      await expectCompletion(world);
      expect(named(world)).to.equal('');
    });

  it("completes after a reboot by hand, and so does another node's drain once the first is deleted", async () => {
    const { world, power, down } = await halfDrained();
    world.maintain({ ...DRAIN, nodes: ['pve4'] }, 'second');
    power.rebootByHand('pve3');
    await expectCompletion(world);
    world.removeMaintenance();
    expect(await world.run(HOUR, () => isComplete(world, 'second'))).to.equal(true);
    expect([down(), power.lock]).to.deep.equal([[], undefined]);
  });

  it('takes no lock while its node is offline', async () => {
    const world = createPolicyWorld(3, 0);
    world.proxmox.offline.add('pve3');
    world.maintain(DRAIN);
    await world.run(5 * MINUTE);
    expect([stateOf(world, 'pve3'), world.proxmox.power.lock]).to.deep.equal(['Waiting', undefined]);
  });

  for (const how of ['suspended', 'stopped', 'deleted'] as const)
    it(`starts the guests of a reboot by hand and releases the lock, although it is ${how}`, async () => {
      const { world, power, down } = await halfDrained();
      if (how === 'suspended') world.maintain({ ...DRAIN, suspend: true });
      if (how === 'stopped') world.maintain(DRAIN, 'kernel', { [STOPPED]: '2026-01-01T00:00:00Z' });
      power.rebootByHand('pve3');
      expect(await world.run(HOUR, () => stateOf(world, 'pve3') === 'Settling')).to.equal(true);
      if (how === 'deleted') world.removeMaintenance();
      await world.run(10 * MINUTE);
      expect([down(), power.lock, isLeaving(world)]).to.deep.equal([[], undefined, false]);
      if (how !== 'suspended') return;
      expect(stateOf(world, 'pve3'), 'the node is still held').to.equal('Draining');
      world.maintain(DRAIN);
      await expectCompletion(world);
    });
});

describe('a deleted reboot', () => {
  async function atGate(state: 'waiting' | 'failed') {
    const world = createPolicyWorld(3, 1);
    addBoundGuest(world.proxmox, 900, 'pve3');
    const settings = { onlyIf: 'Always', guestsThatCannotMove: 'Shutdown', afterwards: 'Return' };
    world.maintain({ nodes: ['pve3'], gates: ['BeforeReboot'], ...settings });
    expect(await world.run(HOUR, () => gateOf(world) !== undefined)).to.equal(true);
    if (state === 'failed') answerGate(world, 'Fail');
    await world.run(MINUTE);
    return world;
  }

  for (const gate of ['waiting', 'failed'] as const) {
    for (const [phase, minutes] of [
      ['shuts down', 0],
      ['is down', 1],
      ['has booted', 3],
    ] as const)
      it(`starts the guests of a node that ${phase} unnoticed at a ${gate} gate`, async () => {
        const world = await atGate(gate);
        const { power } = world.proxmox;
        power.rebootByHand('pve3');
        await world.clock.advance(minutes * MINUTE);
        world.removeMaintenance();
        await world.run(10 * MINUTE);
        expect([power.starts, power.lock, isLeaving(world)]).to.deep.equal([[900], undefined, false]);
      });

    it(`goes at once from a ${gate} gate if the node stays off, and names the guests that are down or away`, async () => {
      const world = await atGate(gate);
      world.proxmox.offline.add('pve3');
      world.removeMaintenance();
      await world.run(1_000);
      expect([world.proxmox.power.lock, isLeaving(world)]).to.deep.equal([undefined, false]);
      await world.run(HOUR);
      expect(named(world)).to.match(/^.*pve3\/startall --force 1 --vms 900`.\n.*\/migrate --target pve3 .*$/);
      const { ioCalls } = world;
      await world.run(HOUR);
      expect(world.ioCalls).to.equal(ioCalls);
    });
  }

  it('names a broken tie although the cluster cannot be read', () => {
    const displaced = [{ vmid: 101, home: 'pve3', ties: ['BackupJob'] as const }];
    const { spec } = gatedMaintenance({}).maintenance;
    expect(leftGuestMessages({ spec, status: { displaced } }, undefined)).to.deep.equal([
      '101 may be away from pve3: the cluster could not be read. It may get no backups while away from pve3.',
    ]);
  });
});
