// @extended
import { expect } from 'chai';
import { balancingWorlds } from '../../support/maintenance/balancing-world.ts';
import { guestsOn, type HarmWorld } from '../../support/maintenance/harm-world.ts';
import { failReads } from '../../support/maintenance/host-world.ts';
import { container, HA, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const ONBOOT = { config: { onboot: 1 } };
const FILLED = { demand: { cpu: 0.15, memory: '3Gi' } };
const CONTAINERS = { migration: { containers: 'Restart' } };

const arrivals = (world: HarmWorld) => world.migrations().filter(({ target }) => target === 'pve3');

/** Keeps the operator from reading any guest for six minutes, from the start of the first migration. */
async function missFirstArrival(world: HarmWorld): Promise<void> {
  await world.minutes(30, () => world.migrations().length > 0);
  failReads(world.simulator, /status\/current/);
  await world.minutes(6);
  world.control.clearFaults();
}

describe('a policy whose target fails before the end of a migration is recorded', () => {
  const open = balancingWorlds();

  for (const [kind, make, traits, after] of [
    ['a VM with onboot', vm, ONBOOT, '1s'],
    ['an HA VM', vm, HA, '15s'],
    ['an HA container', container, HA, '15s'],
  ] as const) {
    it(`stalls, and sends no second guest, if the node panics ${after} after ${kind} has arrived${searchUnless(kind !== 'an HA VM')}`, async () => {
      const world = await open(guestsOn(make, [8, 8], { ...FILLED, ...traits }), CONTAINERS);
      world.control.addHarm({ effect: 'panic', when: 'arrival', node: 'pve3', after });
      await world.minutes(15);
      expect(arrivals(world)).to.have.lengthOf(1);
      expect(world.policyStalled()?.message).to.contain('pve3 went down with it');
    });
  }

  for (const isSeen of [true, false]) {
    it(`avoids that node if HA takes a container away after a failed start, which the operator ${isSeen ? 'sees' : 'misses'}${searchUnless(!isSeen)}`, async () => {
      const world = await open(guestsOn(container, [8, 8], { ...FILLED, ...HA }), CONTAINERS);
      world.control.failStarts('pve3');
      if (!isSeen) await missFirstArrival(world);
      await world.minutes(5);
      expect(arrivals(world)).to.have.lengthOf(1);
      expect(world.policyStalled()).to.equal(undefined);
      expect(world.harmed()[0])
        .to.include({ target: 'pve3', state: 'Restarted' })
        .and.have.property('detail');
      await world.minutes(60);
      expect(arrivals(world)).to.have.lengthOf(1);
    });
  }
});

describe('a policy whose HA VM is recovered from a target that has panicked', () => {
  const open = balancingWorlds();

  it('stays stalled if HA recovers the VM on its source', async () => {
    const world = await open(guestsOn(vm, [8, 8], HA));
    world.control.addHarm({ effect: 'panic', when: 'arrival', node: 'pve3', after: '1m' });
    await world.minutes(8);
    expect(world.harmed()[0]).to.include({ source: 'pve1', node: 'pve1', state: 'Restarted' });
  });

  it('stalls although the target cannot be read for minutes after its boot', async () => {
    const world = await open(guestsOn(vm, [8, 8], HA));
    await world.minutes(30, () => world.watched().length > 0);
    world.control.panic('pve3');
    failReads(world.simulator, /nodes\/pve3\/|cluster\/tasks/);
    await world.minutes(5);
    world.control.clearFaults();
    failReads(world.simulator, /nodes\/pve3\//);
    await world.minutes(2);
    world.control.clearFaults();
    await world.untilHarmed(2);
    expect(world.harmed()[0]).to.include({ nodeWentDown: true });
  });
});

describe('a policy that first reads a migrated guest after that guest has powered itself off', () => {
  const open = balancingWorlds();

  for (const [kind, traits, state] of [
    ['a VM', {}, 'Stopped'],
    ['an HA VM', HA, 'Restarted'],
  ] as const) {
    it(`lists ${kind} as possibly harmed, and does not stall${searchUnless(kind === 'an HA VM')}`, async () => {
      const world = await open(guestsOn(vm, [8, 8], traits));
      world.control.addHarm({ effect: 'power-off', when: 'arrival', after: '3m', times: 1 });
      await missFirstArrival(world);
      await world.untilListed(3);
      expect(world.harmed()).to.deep.equal([]);
      expect(world.possiblyHarmed().map((guest) => guest.state)).to.deep.equal([state]);
    });
  }
});
