import { expect } from 'chai';
import { expectNoHarm, isComplete } from '../../support/policies/maintenance-assertions.ts';
import { createPolicyWorld } from '../../support/policies/policy-world.ts';

const HOUR = 3_600_000;

describe('a maintenance that reboots nodes', () => {
  it('moves each guest of five equal nodes 1.3 times at most', async () => {
    const world = createPolicyWorld(5);
    world.maintain({ onlyIf: 'Always' });
    expect(await world.run(12 * HOUR, () => isComplete(world))).to.equal(true);
    expect(world.proxmox.requests.length / 60).to.be.at.most(1.3);
    expectNoHarm(world);
  });
});
