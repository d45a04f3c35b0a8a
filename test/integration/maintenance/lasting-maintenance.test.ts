// @extended: It is slow.
import { expect } from 'chai';
import { findCondition } from '../../../src/api/condition-updates.ts';
import {
  type HostWorld,
  hostWorlds,
  MINUTE_MS,
  outdatedCluster,
} from '../../support/maintenance/host-world.ts';
import { ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';

describe('a NodeMaintenance that keeps a node empty', () => {
  const open = hostWorlds();

  it('does not ask an offline node about the guests that it has moved there', async () => {
    const guests = [101, 102, 103, 104].map((vmid) => vm(vmid, 'pve1', 2));
    const world = await open(ordinaryCluster(guests), { action: 'Drain', nodes: ['pve1'] });
    const { simulator } = world;
    await world.finish(20);
    await world.pass(11 * MINUTE_MS);
    simulator.control.setNodeOffline('pve2');
    await world.pass(7 * MINUTE_MS);
    const before = simulator.requests().length;

    await world.pass(3 * MINUTE_MS);

    const paths = simulator
      .requests()
      .slice(before)
      .map(({ path }) => path);
    expect(simulator.cluster.guests().map(({ node }) => node)).to.include('pve2');
    expect(paths).to.include('/cluster/resources');
    expect(paths.filter((path) => path.startsWith('/nodes/pve2/'))).to.deep.equal([]);
  });
});

describe('a NodeMaintenance that reboots pve1 for a further kernel', () => {
  const open = hostWorlds();
  const interrupted = (world: HostWorld) =>
    findCondition(world.status().conditions, 'GuestsInterrupted')?.message;

  /** Completes the first round. A user then reboots pve3, which leaves guest 103 down, and the next round begins. */
  async function inSecondRound(): Promise<HostWorld> {
    const guests = [vm(101, 'pve1', 2), vm(103, 'pve3', 2), vm(104, 'pve3', 2)];
    const world = await open(outdatedCluster(guests), { afterwards: 'Return' });
    const { control } = world.simulator;
    await world.finish(120);
    await world.pass(11 * MINUTE_MS);
    control.reboot('pve3');
    await world.pass(10 * MINUTE_MS);
    control.actAsUser(104, 'start');
    control.installKernel('pve1', '7.0.15-1-pve');
    expect(await world.pass(15 * MINUTE_MS, () => !world.isComplete())).to.equal(true);
    return world;
  }

  it('reports no boot of pve3 from the time when it was complete @search', async () => {
    const world = await inSecondRound();

    expect([await world.finish(60), interrupted(world)]).to.deep.equal([true, undefined]);
  });

  it('names only the guest that a boot of pve3 in this round has stopped', async () => {
    const world = await inSecondRound();
    await world.pass(MINUTE_MS);
    world.simulator.control.reboot('pve3');

    await world.finish(60);

    expect(interrupted(world)).to.include('104').and.not.include('103');
  });
});
