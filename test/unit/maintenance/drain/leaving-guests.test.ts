// @extended: It is slow.
import { expect } from 'chai';
import {
  expectCleanEnd,
  HOUR,
  MINUTE,
  outdatedWorld,
  runUntil,
} from '../../../support/maintenance/recovery-world.ts';
import { guestsOn, maintainedNode, rebooted } from '../../../support/policies/maintenance-assertions.ts';

describe('a guest that is on its way to an already drained node', () => {
  it('puts the node back into Draining, and is moved away again before the reboot', async () => {
    const world = outdatedWorld();
    world.maintain({ nodes: ['pve1'] });
    await runUntil(world, 'Drained');
    world.proxmox.startForeign(101, 'pve1', { milliseconds: 10 * MINUTE });
    await world.run(5 * MINUTE);
    expect(maintainedNode(world, 'pve1')).to.deep.include({
      state: 'Draining',
      guests: [{ vmid: 101, name: 'vm-101' }],
    });
    await world.run(HOUR, () => rebooted(world).length > 0);
    expect(guestsOn(world, 'pve1')).to.deep.equal([]);
    await expectCleanEnd(world);
  });
});
