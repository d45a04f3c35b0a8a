// @extended: It is slow.

import { expect } from 'chai';
import { expectNoHarm, isComplete } from '../../support/policies/maintenance-assertions.ts';
import { createPolicyWorld } from '../../support/policies/policy-world.ts';

const HOUR = 3_600_000;

describe('a maintenance that reboots nodes', () => {
  it('needs at most 1.3 migrations per guest on five equal nodes', async () => {
    const world = createPolicyWorld(5);
    // By default, twelve guests want more CPUs than a node has.
    for (const guest of world.proxmox.guests.values()) guest.cpuUsedShare = 0.25;
    world.maintain({ onlyIf: 'Always' });
    expect(await world.run(12 * HOUR, () => isComplete(world))).to.equal(true);
    expect(world.proxmox.requests.length / 60).to.be.at.most(1.3);
    expectNoHarm(world);
  });
});
