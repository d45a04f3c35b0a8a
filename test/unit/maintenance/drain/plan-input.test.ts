// @extended: It is slow.
import { expect } from 'chai';
import { guestsOn, isComplete, maintainedNode } from '../../../support/policies/maintenance-assertions.ts';
import { createPolicyWorld } from '../../../support/policies/policy-world.ts';

const HOUR = 3_600_000;

describe('a maintenance', () => {
  it('spreads the guests of a drained node over both other nodes of a small cluster', async () => {
    const world = createPolicyWorld(3, 2);
    world.setCluster('Ready');
    world.maintain({ nodes: ['pve1'], action: 'Drain' });
    expect(await world.run(HOUR, () => isComplete(world))).to.equal(true);
    expect(['pve1', 'pve2', 'pve3'].map((node) => guestsOn(world, node).length)).to.deep.equal([0, 3, 3]);
  });

  it('does not move a VM back if its first migration paused it for a long time, and says why the VM stays away', async () => {
    const world = createPolicyWorld(3, 1);
    const { readTask } = world.proxmox;
    world.proxmox.readTask = async (upid, signal) => ({
      ...(await readTask(upid, signal)),
      downtime: { type: 'qemu', milliseconds: 9_400 },
    });
    world.setCluster('Ready');
    world.apply('lab', { spec: { mode: 'DryRun' } });
    world.maintain({ nodes: ['pve1'], onlyIf: 'Always', afterwards: 'Return' });
    expect(await world.run(2 * HOUR, () => isComplete(world))).to.equal(true);
    expect(world.proxmox.requests.filter(({ vmid }) => vmid === 100)).to.have.lengthOf(1);
    expect(maintainedNode(world, 'pve1')?.message).to.match(
      /100 vm-100 could not return in this turn: .*migrat/,
    );
  });

  it("is not limited by the policy's maxMigrationsPerDay", async () => {
    const world = createPolicyWorld(3, 3);
    world.setCluster('Ready');
    world.apply('lab', { spec: { mode: 'DryRun', maxMigrationsPerDay: 1 } });
    world.maintain({ nodes: ['pve1'], onlyIf: 'Always', afterwards: 'Return' });
    expect(await world.run(2 * HOUR, () => isComplete(world))).to.equal(true);
    expect(guestsOn(world, 'pve1')).to.have.lengthOf(3);
  });
});
