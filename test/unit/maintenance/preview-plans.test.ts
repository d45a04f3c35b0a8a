import { expect } from 'chai';
import { gib } from '../../support/balancing/cluster-model.ts';
import { createPolicyWorld, type PolicyWorld } from '../../support/policies/policy-world.ts';

const MINUTE = 60_000;

/** Previews a reboot of all nodes, and returns the drained node of each plan that this took. */
async function preview(world: PolicyWorld, spec: object = {}): Promise<readonly string[]> {
  const planned: string[] = [];
  const { planner } = world;
  world.planner = {
    compute(cluster, settings, turn) {
      planned.push(...settings.placement.drainNodes);
      return planner.compute(cluster, settings, turn);
    },
  };
  world.maintain({ onlyIf: 'Always', suspend: true, ...spec });
  expect(await world.run(MINUTE, () => world.maintenance().status?.preview !== undefined)).to.equal(true);
  return planned;
}

const turnOrder = (world: PolicyWorld) => world.maintenance().status?.preview?.nodes.map(({ name }) => name);

describe('the preview of a rolling reboot', () => {
  it('lists a node last, and plans its drain only twice, if the node has a container that may not restart', async () => {
    const world = createPolicyWorld(6, 0);
    world.proxmox.addGuest(100, 'pve1', { type: 'lxc', memoryBytes: gib(1) });
    for (const node of [2, 3, 4, 5, 6])
      world.proxmox.addGuest(100 + node, `pve${node}`, { memoryBytes: gib(8) });
    const planned = await preview(world);

    expect(planned.filter((node) => node === 'pve1')).to.have.lengthOf(2);
    expect(planned).to.have.lengthOf(7);
    expect(turnOrder(world)?.at(-1)).to.equal('pve1');
  });

  it('tries a node that lacks room again after every other node, because each reboot may have made room', async () => {
    const world = createPolicyWorld(4, 0);
    world.proxmox.addGuest(100, 'pve1', { memoryBytes: gib(50) });
    for (const node of [2, 3, 4])
      world.proxmox.addGuest(100 + node, `pve${node}`, { type: 'lxc', memoryBytes: gib(60) });
    const planned = await preview(world, { guestsThatCannotMove: 'Shutdown' });
    const turns = planned.filter((node, position) => node !== planned[position - 1]);

    expect(turns).to.deep.equal(['pve1', 'pve2', 'pve1', 'pve3', 'pve1', 'pve4', 'pve1']);
    expect(turnOrder(world)).to.deep.equal(['pve2', 'pve3', 'pve4', 'pve1']);
  });
});
