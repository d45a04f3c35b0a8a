// @extended: It is slow.
import { expect } from 'chai';
import { findCondition } from '../../../../src/api/condition-updates.ts';
import {
  expectNoHarm,
  guestsOn,
  isComplete,
  rebooted,
  stateOf,
} from '../../../support/policies/maintenance-assertions.ts';
import { createPolicyWorld } from '../../../support/policies/policy-world.ts';
import { showCluster } from '../../../support/proxmox-cluster/other-responses.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;

/** Reboots pve1. Once it has booted, the first of its guests cannot be read for this long. */
async function rebootWithUnreadableGuest(milliseconds: number) {
  const world = createPolicyWorld();
  const home = guestsOn(world, 'pve1');
  world.maintain({ nodes: ['pve1'], onlyIf: 'Always', afterwards: 'Return', timeouts: { drain: '2h' } });
  await world.run(5 * HOUR, () => stateOf(world, 'pve1') === 'Settling');
  const readableAt = world.clock.now() + milliseconds;
  showCluster(world.proxmox, (cluster) => {
    const guest = cluster.guests.find(({ vmid }) => vmid === home[0]);
    if (!guest || world.clock.now() >= readableAt) return cluster;
    const unreadable = [
      { vmid: guest.vmid, node: guest.node, detail: 'Proxmox reports no statistics for it' },
    ];
    return { ...cluster, guests: cluster.guests.filter((each) => each !== guest), unreadable };
  });
  expect(await world.run(5 * HOUR, () => isComplete(world))).to.equal(true);
  return { world, home };
}

describe("guests that were migrated away for a node's reboot", () => {
  it('return before the next node is drained, regardless of cooldowns', async () => {
    const world = createPolicyWorld(4, 3);
    world.apply('lab', { spec: { mode: 'DryRun', stabilization: { guestCooldown: '24h' } } });
    const before = new Map([...world.proxmox.guests.values()].map(({ vmid, node }) => [vmid, node]));
    const away = () =>
      [...world.proxmox.guests.values()].filter(({ vmid, node }) => node !== before.get(vmid));
    world.maintain({ nodes: ['pve1', 'pve2'], onlyIf: 'Always', afterwards: 'Return' });
    for (const count of [1, 2]) {
      expect(await world.run(2 * HOUR, () => rebooted(world).length === count)).to.equal(true);
      const [node = ''] = rebooted(world).slice(-1);
      expect(guestsOn(world, node)).to.deep.equal([]);
      expect(away()).to.have.lengthOf(3);
      expect(await world.run(2 * HOUR, () => stateOf(world, node) === 'Done')).to.equal(true);
      expect(away()).to.deep.equal([]);
    }
    expect(await world.run(HOUR, () => isComplete(world))).to.equal(true);
    expect(world.maintenance().status).to.not.have.property('away');
    expectNoHarm(world);
  });

  it('return even if the drain ran out of time and was finished in the next window', async () => {
    const world = createPolicyWorld();
    const home = guestsOn(world, 'pve1');
    const windows = [{ schedule: '0 */12 * * *', duration: '3h' }];
    const spec = { windows, timeouts: { drain: '2h', reboot: '20m' }, afterwards: 'Return' };
    for (const vmid of home) world.proxmox.course(vmid, { milliseconds: 50 * MINUTE });
    world.maintain({ nodes: ['pve1'], onlyIf: 'Always', ...spec });
    await world.run(11 * HOUR);
    expect(guestsOn(world, 'pve1')).to.have.lengthOf.within(1, home.length - 1);
    for (const vmid of home) world.proxmox.course(vmid, {});
    expect(await world.run(11 * HOUR, () => isComplete(world))).to.equal(true);
    expect(guestsOn(world, 'pve1')).to.deep.equal(home);
    expect(world.maintenance().status).to.not.have.any.keys('away', 'awayFrom');
  });

  it('all return, even if a backup locks one guest for a while', async () => {
    const world = createPolicyWorld();
    const home = guestsOn(world, 'pve1');
    world.maintain({ nodes: ['pve1'], onlyIf: 'Always', afterwards: 'Return' });
    await world.run(5 * HOUR, () => stateOf(world, 'pve1') === 'Settling');
    const guest = world.proxmox.guests.get(home[0] ?? 0);
    if (!guest) throw new Error('pve1 has guests');
    guest.lock = 'backup';
    await world.run(HOUR);
    expect(stateOf(world, 'pve1')).to.equal('Returning');
    guest.lock = undefined;
    expect(await world.run(HOUR, () => isComplete(world))).to.equal(true);
    expect(guestsOn(world, 'pve1')).to.deep.equal(home);
  });

  it('all return, even if one guest is unreadable for an hour', async () => {
    const { world, home } = await rebootWithUnreadableGuest(HOUR);
    expect(guestsOn(world, 'pve1')).to.deep.equal(home);
  });

  it('are reported as staying away if they remain unreadable', async () => {
    const { world, home } = await rebootWithUnreadableGuest(9 * HOUR);
    expect(world.maintenance().status?.nodes?.[0]?.message).to.include(
      `${home[0]} guest could not return in this turn`,
    );
  });

  it('stay away if the rebooted node no longer has room for them', async () => {
    const world = createPolicyWorld(4, 2);
    world.maintain({ nodes: ['pve1'], onlyIf: 'Always', afterwards: 'Return' });
    expect(await world.run(2 * HOUR, () => rebooted(world).length === 1)).to.equal(true);
    world.proxmox.addGuest(900, 'pve1', { memoryBytes: 94 * 2 ** 30 });
    world.proxmox.withLocalDisks.add(900);
    expect(await world.run(3 * HOUR, () => isComplete(world))).to.equal(true);
    expect(guestsOn(world, 'pve1')).to.deep.equal([900]);
  });

  it("are named in the node's message and Event if the return times out", async () => {
    const world = createPolicyWorld(3, 1);
    const reason = 'the return took longer than timeouts.drain';
    world.maintain({ nodes: ['pve1'], onlyIf: 'Always', afterwards: 'Return' });
    await world.run(HOUR, () => stateOf(world, 'pve1') === 'Settling');
    Object.assign(world.proxmox.guests.get(100) ?? {}, { lock: 'backup' });
    expect(await world.run(4 * HOUR, () => stateOf(world, 'pve1') === 'Done')).to.equal(true);
    const staying = `100 vm-100 stays on ${world.proxmox.guests.get(100)?.node}: ${reason}.`;
    expect(world.maintenance().status?.nodes?.[0]?.message).to.include(
      `100 vm-100 could not return in this turn: ${reason}.`,
    );
    expect(world.events.findLast((event) => event.reason === 'NodeDone')?.message).to.include(staying);
  });

  it('return after a suspension, during which the maintenance is not complete @core', async () => {
    const world = createPolicyWorld(3, 1);
    const spec = { nodes: ['pve1'], onlyIf: 'Always', afterwards: 'Return' };
    world.maintain(spec);
    await world.run(HOUR, () => stateOf(world, 'pve1') === 'Settling');
    world.maintain({ ...spec, suspend: true });
    expect(await world.run(3 * HOUR, () => isComplete(world))).to.equal(false);
    expect(guestsOn(world, 'pve1')).to.deep.equal([]);
    world.maintain(spec);
    expect(await world.run(HOUR, () => isComplete(world))).to.equal(true);
    expect(guestsOn(world, 'pve1')).to.deep.equal([100]);
  });

  it('are named in the condition GuestsDisplaced while they cannot return to the node that they are tied to', async () => {
    const world = createPolicyWorld(3, 1);
    const displaced = () => findCondition(world.maintenance().status?.conditions, 'GuestsDisplaced');
    world.proxmox.backedUpOn.set(100, 'pve1');
    world.maintain({ nodes: ['pve1'], onlyIf: 'Always' });
    await world.run(2 * HOUR, () => rebooted(world).length === 1);
    world.proxmox.addGuest(900, 'pve1', { memoryBytes: 99.5 * 2 ** 30 });
    world.proxmox.withLocalDisks.add(900);
    expect(await world.run(3 * HOUR, () => isComplete(world))).to.equal(true);
    world.restart();
    await world.run(24 * HOUR);
    expect(displaced()?.message).to.include('(100) may get no backups while away from pve1');
    expect(world.events.filter(({ reason }) => reason === 'TieBroken')).to.have.length(1);
    Object.assign(world.proxmox.guests.get(100) ?? {}, { node: 'pve1' });
    expect(await world.run(HOUR, () => displaced() === undefined)).to.equal(true);
    expectNoHarm(world);
  });
});

describe('guests that a drain has moved', () => {
  it('return once its action is Return, and not before', async () => {
    const world = createPolicyWorld(3, 2);
    const home = guestsOn(world, 'pve1');
    world.maintain({ nodes: ['pve1'], action: 'Drain' });
    await world.run(2 * HOUR);
    expect([isComplete(world), guestsOn(world, 'pve1')]).to.deep.equal([true, []]);
    world.maintain({ nodes: ['pve1'], action: 'Return' });
    await world.run(MINUTE, () => !isComplete(world));
    expect(await world.run(HOUR, () => isComplete(world))).to.equal(true);
    expect(guestsOn(world, 'pve1')).to.deep.equal(home);
    expectNoHarm(world);
  });
});
