// @extended: It is slow.
import { expect } from 'chai';
import { RETRY_NODES } from '../../../src/api/resource.ts';
import { nextSlot } from '../../../src/maintenance/reboot/reboot-slot.ts';
import {
  addTenant,
  conditionMessage,
  expectCleanEnd,
  HOUR,
  MINUTE,
  outdatedWorld,
  PVE1,
  runUntil,
} from '../../support/maintenance/recovery-world.ts';
import {
  expectNoHarm,
  isComplete,
  maintenanceCondition,
  rebooted,
  stateOf,
} from '../../support/policies/maintenance-assertions.ts';
import type { PolicyWorld } from '../../support/policies/policy-world.ts';

function twoTenants(guestsEach: number): PolicyWorld {
  const world = outdatedWorld(guestsEach);
  addTenant(world);
  world.maintain({ nodes: ['pve1'] });
  world.maintain({ nodes: ['pve2'] }, 'other/kernel');
  return world;
}

async function expectBothComplete(world: PolicyWorld): Promise<void> {
  expect(await world.run(3 * HOUR, () => isComplete(world) && isComplete(world, 'other/kernel'))).to.equal(
    true,
  );
  expect(rebooted(world)).to.have.members(['pve1', 'pve2']);
  expectNoHarm(world);
}

describe('two maintenances in different namespaces for one Proxmox cluster', () => {
  it('drain their nodes one after the other', async () => {
    const world = twoTenants(4);
    await runUntil(world, 'Drained');
    expect(stateOf(world, 'pve2', 'other/kernel')).to.equal('Waiting');
    await expectBothComplete(world);
    expect(world.proxmox.requests).to.have.lengthOf(16);
  });

  it("still take turns if a migration lasts longer than the lock's lease", async () => {
    const world = twoTenants(1);
    world.proxmox.course(100, { milliseconds: 40 * MINUTE });
    await world.run(35 * MINUTE);
    expect(conditionMessage(world, 'Ready', 'other/kernel')).to.contain("'lab/kernel' works on pve1");
    expect(maintenanceCondition(world, 'Stalled', 'other/kernel')).to.equal(undefined);
  });

  it('do not move guests back and forth endlessly if the token may not take the lock', async () => {
    const world = twoTenants(4);
    world.proxmox.power.mayLock = false;
    await world.run(HOUR);
    const migrations = world.proxmox.requests.length;
    for (const name of ['kernel', 'other/kernel'])
      expect(isComplete(world, name) || conditionMessage(world, 'Stalled', name) !== undefined).to.equal(
        true,
      );
    await world.run(3 * HOUR);
    expect(world.proxmox.requests).to.have.lengthOf(migrations);
    // Each of the 8 guests may leave each of the two nodes twice.
    expect(migrations).to.be.at.most(32);
  });

  it('reboot each node in its own time slot if the token may not take the lock', async () => {
    for (let offsetMs = 0; offsetMs < 3 * MINUTE; offsetMs += 35_000) {
      const world = twoTenants(0);
      world.proxmox.power.mayLock = false;
      world.proxmox.aheadMs += offsetMs;
      await expectBothComplete(world);
      for (const { node, time } of world.proxmox.power.reboots)
        expect((time % (3 * MINUTE)) - (node === 'pve1' ? 0 : MINUTE)).to.be.within(0, 30_000);
    }
  });
});

describe('when the token may not take the lock, the time slots for reboots', () => {
  it('are at least half a minute apart, regardless of the current time and the order of the nodes', () => {
    const members = ['pve10', 'a', 'pve2'];
    const times = Array.from({ length: 30 }, (_, index) => index * 7_001);
    const own = times.map((time) => nextSlot('pve2', members, time));
    const others = ['a', 'pve10'].flatMap((node) =>
      times.map((time) => nextSlot(node, members.toReversed(), time)),
    );
    const gaps = own.flatMap((one) =>
      others.map((other) => Math.max(one.opens - other.closes, other.opens - one.closes)),
    );
    expect(Math.min(...gaps)).to.equal(30_000);
  });

  it('let no reboot start if the preflight check outlasts the slot, and the maintenance finally stalls', async () => {
    const world = outdatedWorld(0);
    world.proxmox.power.mayLock = false;
    world.proxmox.takes.set('readShutdownImpact', 31_000);
    world.maintain({ ...PVE1, timeouts: { drain: '30m' } });
    await world.run(HOUR);
    expect(world.proxmox.calls).to.include('rebootNode');
    expect(world.proxmox.power.requests).to.deep.equal([]);
    expect(conditionMessage(world, 'Stalled')).to.contain('Pool.Allocate');
  });

  it('are reported in the condition Ready with the missing privilege, even while the maintenance is suspended', async () => {
    const world = outdatedWorld();
    world.proxmox.power.mayLock = false;
    world.maintain({ suspend: true });
    await world.run(MINUTE);
    expect(conditionMessage(world, 'Ready')).to.contain('lack Pool.Allocate on /pool');
  });
});

describe('when a guest keeps returning to the drained node, a maintenance', () => {
  for (const action of ['Reboot', 'Drain']) {
    it(`with the action ${action} stalls until a user retries the node`, async () => {
      const world = outdatedWorld();
      const spec = { nodes: ['pve1'], action };
      world.maintain(spec);
      await world.run(HOUR, () => {
        const guest = world.proxmox.guests.get(100);
        if (guest && stateOf(world, 'pve1') === 'Drained') guest.node = 'pve1';
        return false;
      });
      expect(world.proxmox.requests).to.have.lengthOf(2);
      expect(conditionMessage(world, 'Stalled')).to.contain('Guests keep coming back to pve1: 100.');
      expect(world.proxmox.power.lock).to.equal(undefined);
      world.maintain(spec, 'kernel', { [RETRY_NODES]: 'now' });
      await expectCleanEnd(world);
    });
  }
});
