// @extended: It is slow.
import { expect } from 'chai';
import type { HaOnReboot } from '../../../../src/proxmox/nodes/shutdown-impact.ts';
import { rebooted } from '../../../support/policies/maintenance-assertions.ts';
import { createPolicyWorld, type PolicyWorld } from '../../../support/policies/policy-world.ts';

const HALF_AN_HOUR = 1_800_000;

/** Starts a reboot of pve3, which an HA guest with a local disk cannot leave. */
function begin(haOnReboot: HaOnReboot): PolicyWorld {
  const world = createPolicyWorld();
  world.proxmox.addGuest(900, 'pve3', { haManaged: true });
  world.proxmox.withLocalDisks.add(900);
  world.proxmox.power.mayStop.set(900, 'WithNode');
  world.proxmox.power.stake = { haOnReboot };
  world.maintain({ nodes: ['pve3'], onlyIf: 'Always', haGuestsThatCannotMove: 'Shutdown' });
  return world;
}

describe('with haGuestsThatCannotMove: Shutdown, a reboot', () => {
  it("starts if HA's shutdown policy is Freeze, because the guests then start again on the same node", async () => {
    const world = begin('Freeze');
    await world.run(HALF_AN_HOUR, () => rebooted(world).length > 0);
    expect(rebooted(world)).to.deep.equal(['pve3']);
  });

  for (const haOnReboot of ['Failover', 'Migrate'] as const) {
    it(`does not start if HA's shutdown policy is ${haOnReboot}`, async () => {
      const world = begin(haOnReboot);
      await world.run(HALF_AN_HOUR);
      expect(rebooted(world)).to.deep.equal([]);
    });
  }
});
