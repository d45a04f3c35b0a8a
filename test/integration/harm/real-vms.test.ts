// @extended
import { expect } from 'chai';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { harmWorlds } from '../../support/maintenance/harm-world.ts';
import { outdatedCluster } from '../../support/maintenance/host-world.ts';
import { ON_ZFS, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const SHUT_DOWN = { guestsThatCannotMove: 'Shutdown' };

/** Returns a cluster with one VM on each node, whose local disk makes it go down with the node. */
const localVms = (traits: Partial<GuestDocument> = {}) =>
  outdatedCluster([1, 2, 3].map((at) => vm(100 * at, `pve${at}`, 4, { ...ON_ZFS, ...traits })));

describe('a rolling reboot of nodes whose VMs go down with them', () => {
  const open = harmWorlds();

  for (const [title, traits] of [
    ['Windows has the balloon driver without its service', { balloonDriver: 'windows-without-service' }],
    ['Windows starts the balloon service after five minutes', { balloonDriver: 'windows', boot: '5m' }],
    ['the VMs have no balloon driver', { balloonDriver: 'none' }],
  ] as const) {
    it(`completes without an alarm if ${title}${searchUnless(traits.balloonDriver === 'windows')}`, async () => {
      const world = await open(localVms(traits), SHUT_DOWN);
      await world.settle(90);
      expect(world.stalled()?.message).to.equal(undefined);
      expect(world.isComplete()).to.equal(true);
    });
  }

  for (const [effect, after] of [
    ['freeze', '5s'],
    ['hang', '0s'],
    ['freeze', '1m'],
  ] as const) {
    it(`reboots no second node if a VM that reported before suffers a ${effect} ${after} after its start${searchUnless(after === '5s')}`, async () => {
      const world = await open(localVms(), SHUT_DOWN);
      world.control.addHarm({ effect, when: 'start', fromNextBoot: true, after });
      await world.settle(60);
      expect(world.rebooted()).to.have.lengthOf(1);
      expect(world.harmed().map(({ state }) => state)).to.deep.equal(['Frozen']);
    });
  }
});

describe('a migrated VM whose QEMU is busy with a snapshot', () => {
  const open = harmWorlds();

  it('is not listed as harmed, unless it is still silent after the snapshot', async () => {
    const world = await open(outdatedCluster([vm(100, 'pve1', 4)]), { action: 'Drain', nodes: ['pve1'] });
    await world.finish(10);
    world.control.snapshot(100, 360_000);
    world.control.harmGuest(100, 'freeze');
    expect(await world.untilHarmed(6)).to.equal(false);
    expect(await world.untilHarmed(4)).to.equal(true);
  });
});

describe('a migrated VM that a user restarts, and that takes three minutes to boot', () => {
  const open = harmWorlds();

  for (const [action, effect] of [
    ['reset', 'freeze'],
    ['reboot', 'hang'],
  ] as const) {
    it(`is not listed while it boots after a ${action}, but is if it suffers a ${effect} afterwards`, async () => {
      const cluster = outdatedCluster([vm(100, 'pve1', 4, { boot: '3m' })]);
      const world = await open(cluster, { action: 'Drain', nodes: ['pve1'] });
      await world.finish(10);
      world.control.actAsUser(100, action);
      expect(await world.untilHarmed(4.5)).to.equal(false);
      world.control.harmGuest(100, effect);
      await world.untilHarmed(4);
      expect(world.harmed().map(({ state }) => state)).to.deep.equal(['Frozen']);
    });
  }
});
