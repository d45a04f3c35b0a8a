// @extended: It is slow.
import { expect } from 'chai';
import { findCondition } from '../../../../src/api/condition-updates.ts';
import { OperatorError } from '../../../../src/lib/errors.ts';
import {
  BOUND,
  boundWorld,
  HOUR,
  MINUTE,
  PVE1,
  runUntil,
} from '../../../support/maintenance/recovery-world.ts';
import { isComplete, rebooted } from '../../../support/policies/maintenance-assertions.ts';
import type { PolicyWorld } from '../../../support/policies/policy-world.ts';

function conditionOf(world: PolicyWorld, type: 'GuestsInterrupted' | 'Complete') {
  return findCondition(world.maintenance().status?.conditions, type);
}

/** Has a user reboot pve1 while it waits for its turn. Its guest `BOUND` has no `onboot`. */
async function rebootBeforeTurn(onlyIf: 'KernelOutdated' | 'Always', world = boundWorld()) {
  world.maintain({ ...PVE1, onlyIf, suspend: true });
  await world.run(MINUTE);
  world.proxmox.power.rebootByHand('pve1');
  await world.run(20 * MINUTE);
  world.maintain({ ...PVE1, onlyIf });
  expect(await world.run(2 * HOUR, () => isComplete(world))).to.equal(true);
  return world;
}

describe('a guest that stays down after a boot before the turn of its node', () => {
  it('is named in a condition and in one Event, until a user starts it', async () => {
    const world = await rebootBeforeTurn('KernelOutdated');
    world.restart();
    await world.run(HOUR);
    const message = conditionOf(world, 'GuestsInterrupted')?.message;
    expect(message).to.include(`\`pvesh create /nodes/pve1/startall --force 1 --vms ${BOUND}\``);
    const events = world.events.filter(({ reason }) => reason === 'GuestsLeftBehind');
    expect(events.map((event) => event.message)).to.deep.equal([message]);
    expect(world.proxmox.power.starts).to.deep.equal([]);
    Object.assign(world.proxmox.guests.get(BOUND) ?? {}, { status: 'running' });
    expect(await world.run(HOUR, () => conditionOf(world, 'GuestsInterrupted') === undefined)).to.equal(true);
    expect(world.maintenance().status).not.to.have.property('interrupted');
  });

  it('is named again after it was hidden from the token for a while', async () => {
    const world = await rebootBeforeTurn('KernelOutdated');
    const downGuest = world.proxmox.guests.get(BOUND) ?? expect.fail('The guest is missing.');
    world.proxmox.hidesGuests = true;
    world.proxmox.removeGuest(BOUND);
    await world.run(HOUR);
    world.proxmox.addGuest(BOUND, downGuest.node, downGuest);
    await world.run(HOUR);
    expect(conditionOf(world, 'GuestsInterrupted')?.message).to.include(`are down: ${BOUND}`);
  });

  it("is named from the preview if the node's tasks cannot be read", async () => {
    const unreadable = boundWorld();
    unreadable.proxmox.readInterruptedGuests = () =>
      Promise.reject(new OperatorError('NodeUnreachable', 'No answer.'));
    const world = await rebootBeforeTurn('KernelOutdated', unreadable);
    expect(conditionOf(world, 'GuestsInterrupted')?.message).to.include(`Guests of pve1 are down: ${BOUND}`);
  });

  it('is also named if the node still gets its turn', async () => {
    const world = await rebootBeforeTurn('Always');
    expect(rebooted(world)).to.include('pve1');
    const event = world.events.find(({ reason }) => reason === 'GuestsLeftBehind');
    expect(event?.message).to.include(`Guests of pve1 are down: ${BOUND}`);
  });
});

describe('a node that boots before it has passed its first gate', () => {
  it('is named in the condition Complete', async () => {
    const world = boundWorld();
    world.maintain({ ...PVE1, gates: ['BeforeReboot'] });
    await runUntil(world, 'Drained');
    await world.run(MINUTE);
    world.proxmox.power.rebootByHand('pve1');
    expect(await world.run(2 * HOUR, () => isComplete(world))).to.equal(true);
    expect(conditionOf(world, 'Complete')?.message).to.include(
      'pve1 booted before passing the gate BeforeReboot',
    );
  });
});
