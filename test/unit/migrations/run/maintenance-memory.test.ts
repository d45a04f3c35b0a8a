import { expect } from 'chai';
import { guestsOn, isComplete } from '../../../support/policies/maintenance-assertions.ts';
import { createPolicyWorld } from '../../../support/policies/policy-world.ts';

const MINUTE = 60_000;
const GIB = 2 ** 30;

describe('the preflight check of a drain', () => {
  it('sends no further guest to a target that has filled up since the plan', async () => {
    const world = createPolicyWorld(3, 0);
    for (const vmid of [301, 302]) world.proxmox.addGuest(vmid, 'pve3', { memoryBytes: 4 * GIB });
    world.maintain({ action: 'Drain', nodes: ['pve3'] });
    const first = () => world.maintenance().status?.migrations?.[0];
    await world.run(MINUTE, () => first() !== undefined);
    const other = first()?.target === 'pve1' ? 'pve2' : 'pve1';
    world.proxmox.addGuest(900, other, { memoryBytes: 86 * GIB });

    expect(await world.run(20 * MINUTE, () => isComplete(world))).to.equal(true);
    expect(guestsOn(world, other)).to.deep.equal([900]);
    expect(world.events.find(({ reason }) => reason === 'MigrationsDropped')?.message).to.include(
      `it would take ${other} above 92.0% of its memory`,
    );
  });
});
