// @extended: It is slow.

import { expect } from 'chai';
import { TURN_ORDER } from '../../../src/api/resource.ts';
import { gib } from '../../support/balancing/cluster-model.ts';
import { isComplete, rebooted } from '../../support/policies/maintenance-assertions.ts';
import { createPolicyWorld, type PolicyWorld } from '../../support/policies/policy-world.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;

/** Returns three nodes, of which pve1 has the least memory in use and pve3 the most. */
function unevenWorld(): PolicyWorld {
  const world = createPolicyWorld(3, 0);
  for (const node of [1, 2, 3])
    world.proxmox.addGuest(100 + node, `pve${node}`, { memoryBytes: gib(4 * node) });
  return world;
}

const previewedOrder = (world: PolicyWorld) =>
  world.maintenance().status?.preview?.nodes.map(({ name }) => name);

describe('the order of a rolling reboot', () => {
  it('stays that of the preview, although the load has changed and the operator has restarted', async () => {
    const world = unevenWorld();
    world.maintain({ onlyIf: 'Always', suspend: true });
    await world.run(MINUTE, () => previewedOrder(world) !== undefined);
    const order = previewedOrder(world) ?? [];
    world.proxmox.addGuest(200, order[0] ?? '', { memoryBytes: gib(16) });
    world.restart();
    world.maintain({ onlyIf: 'Always' });

    expect(await world.run(3 * HOUR, () => isComplete(world))).to.equal(true);
    expect(rebooted(world)).to.deep.equal(order);
  });

  it('is the accepted order from the first preview on, except that a blocked node is passed over', async () => {
    const world = unevenWorld();
    world.proxmox.addGuest(900, 'pve2', { type: 'lxc', memoryBytes: gib(1) });
    world.maintain({ onlyIf: 'Always' }, 'kernel', { [TURN_ORDER]: 'pve3,pve2,pve1' });
    await world.run(MINUTE, () => previewedOrder(world) !== undefined);
    expect(previewedOrder(world)).to.deep.equal(['pve3', 'pve1', 'pve2']);

    await world.run(3 * HOUR, () => rebooted(world).length === 2);
    expect(rebooted(world)).to.deep.equal(['pve3', 'pve1']);
  });
});
