// @extended: It is slow.
import { expect } from 'chai';
import { GATED_NODES } from '../../../src/api/resource.ts';
import { whileSettling } from '../../../src/maintenance/state/after-reboot.ts';
import { answerGate, gateOf } from '../../support/maintenance/gate-answers.ts';
import { addBoundGuest } from '../../support/maintenance/meddling-person.ts';
import { isComplete, stateOf } from '../../support/policies/maintenance-assertions.ts';
import { createPolicyWorld } from '../../support/policies/policy-world.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;

async function atFirstGate(annotations = {}) {
  const world = createPolicyWorld();
  addBoundGuest(world.proxmox, 900, 'pve3');
  world.maintain(
    { nodes: ['pve3'], onlyIf: 'Always', guestsThatCannotMove: 'Shutdown', gates: ['BeforeReboot'] },
    'kernel',
    annotations,
  );
  expect(await world.run(HOUR, () => gateOf(world) !== undefined)).to.equal(true);
  return world;
}

describe('the operator', () => {
  for (const [title, annotations, reboots] of [
    ['does not reboot a node whose gate kubectl cslb passed a day ago', { [GATED_NODES]: '["pve3"]' }, 0],
    ["reboots a node that passed a manifest's gate a day ago", {}, 1],
  ] as const)
    it(title, async () => {
      const world = await atFirstGate(annotations);
      await world.clock.advance(24 * HOUR);
      answerGate(world, 'Pass');
      await world.run(10 * MINUTE);
      expect(world.proxmox.power.requests).to.have.lengthOf(reboots);
    });

  it('notices within a minute that a node has booted after it failed at its gate', async () => {
    const world = await atFirstGate();
    const { power } = world.proxmox;
    answerGate(world, 'Fail');
    await world.run(MINUTE / 2);
    power.rebootByHand('pve3');
    await world.run(3 * MINUTE);
    expect(power.isDown('pve3')).to.equal(false);
    await world.run(MINUTE);
    expect(power.starts).to.deep.equal([900]);
  });

  it('starts the guests that a reboot during a drain has shut down, and ignores a reboot of the drained node', async () => {
    const world = createPolicyWorld();
    const { power, guests } = world.proxmox;
    for (const vmid of [900, 901, 902]) {
      world.proxmox.addGuest(vmid, 'pve3');
      power.mayStop.set(vmid, 'ByHand');
    }
    world.maintain({ nodes: ['pve3'], action: 'Drain' });
    await world.run(HOUR, () => stateOf(world, 'pve3') === 'Draining');
    await world.clock.advance(5 * MINUTE);
    power.rebootByHand('pve3');
    expect(await world.run(HOUR, () => isComplete(world))).to.equal(true);
    expect(power.starts).not.to.deep.equal([]);
    expect([900, 901, 902].map((vmid) => guests.get(vmid)?.status)).to.deep.equal([
      'running',
      'running',
      'running',
    ]);
    power.rebootByHand('pve3');
    expect(await world.run(20 * MINUTE, () => !isComplete(world))).to.equal(false);
  });
});

describe('whileSettling, five hours after the request to reboot,', () => {
  const since = new Date(0).toISOString();
  const node = { name: 'pve1', state: 'Settling', since, rebootTime: since } as const;
  const facts = {
    missing: [],
    losses: [],
    unfinished: ['Guests are starting: 900.'],
    sinceRequestMs: 5 * HOUR,
    rebootTimeoutMs: 20 * MINUTE,
  };
  for (const [title, sinceStartMs, toStart, kind] of [
    ['waits for guests whose start has just been requested', MINUTE, [], 'Follow'],
    ['fails the node if that start takes longer than the timeout', HOUR, [], 'Fail'],
    ['fails the node instead of repeating a lost start for ever', 3 * MINUTE, [900], 'Fail'],
  ] as const)
    it(title, () => {
      expect(whileSettling(node, { ...facts, sinceStartMs, toStart }, 5 * HOUR).kind).to.equal(kind);
    });
});
