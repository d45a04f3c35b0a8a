// @extended: It is slow.
import { expect } from 'chai';
import { history, messageOf } from '../../../../support/policies/policy-assertions.ts';
import { createPolicyWorld } from '../../../../support/policies/policy-world.ts';

const MINUTE_MS = 60_000;

describe('a policy and guests with a short uptime', () => {
  it('waits for guests that have just started, says until when, and moves them after an hour', async () => {
    const world = createPolicyWorld(3, 0);
    const startTime = world.proxmox.now() - 6 * MINUTE_MS;
    for (let vmid = 100; vmid < 112; vmid += 1) world.proxmox.addGuest(vmid, 'pve1', { startTime });
    world.apply('lab', { spec: { mode: 'Automatic' } });

    await world.run(50 * MINUTE_MS);
    expect(history(world)).to.deep.equal([]);
    expect(messageOf(world, 'Ready')).to.match(/are in a cooldown.* The first cooldown ends at 20/);

    await world.run(15 * MINUTE_MS);
    expect(history(world)).to.have.length.above(0);
  });

  it('refills a node right after a maintenance has migrated every guest of the cluster', async () => {
    const world = createPolicyWorld(3, 0);
    for (let vmid = 100; vmid < 112; vmid += 1) world.proxmox.addGuest(vmid, 'pve1');
    world.apply('lab', { spec: { mode: 'DryRun' } });
    world.maintain({ action: 'Reboot', nodes: ['pve1'], onlyIf: 'Always', afterwards: 'Stay' }, 'reboot');
    await world.run(25 * MINUTE_MS);

    world.apply('lab', { spec: { mode: 'Automatic', strategy: 'Optimize', tolerance: '2%' } });
    await world.run(15 * MINUTE_MS);

    expect(history(world).map(({ target }) => target)).to.include('pve1');
  });
});
