import { expect } from 'chai';
import { gib } from '../../support/balancing/cluster-model.ts';
import { createPolicyWorld, type PolicyWorld } from '../../support/policies/policy-world.ts';

const MINUTE = 60_000;

/** Previews a reboot of all nodes, and returns the drained node of each plan that this took. */
async function preview(world: PolicyWorld): Promise<readonly string[]> {
  const planned: string[] = [];
  const { planner } = world;
  world.planner = {
    makePlan(cluster, settings, turn) {
      planned.push(...settings.placement.drainNodes);
      return planner.makePlan(cluster, settings, turn);
    },
  };
  world.maintain({ onlyIf: 'Always', suspend: true });
  expect(await world.run(MINUTE, () => world.maintenance().status?.preview !== undefined)).to.equal(true);
  return planned;
}

const turnOrder = (world: PolicyWorld) => world.maintenance().status?.preview?.nodes.map(({ name }) => name);

describe('the preview of a rolling reboot', () => {
  it('plans a node with a container that may not restart only at first and at last, and lists it last', async () => {
    const world = createPolicyWorld(6, 0);
    world.proxmox.addGuest(100, 'pve1', { type: 'lxc', memoryBytes: gib(1) });
    for (const node of [2, 3, 4, 5, 6])
      world.proxmox.addGuest(100 + node, `pve${node}`, { memoryBytes: gib(8) });
    const planned = await preview(world);

    expect(planned.filter((node) => node === 'pve1')).to.have.lengthOf(2);
    expect(planned).to.have.lengthOf(7);
    expect(turnOrder(world)?.at(-1)).to.equal('pve1');
  });

  it('tries a node that lacks room again after the turn of another node has made room', async () => {
    const world = createPolicyWorld(3, 0);
    // Each node has room for 87 GiB. The guest of pve1 fits only on an empty node.
    world.proxmox.addGuest(100, 'pve1', { memoryBytes: gib(50) });
    for (const vmid of [200, 201]) world.proxmox.addGuest(vmid, 'pve2', { memoryBytes: gib(28) });
    world.proxmox.addGuest(300, 'pve3', { type: 'lxc', memoryBytes: gib(57) });
    await preview(world);

    expect(turnOrder(world)).to.deep.equal(['pve2', 'pve1', 'pve3']);
  });
});
