// @extended: It tests the simulator, and not the product.
import { expect } from 'chai';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import { HA, nodes, ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { pveRequest } from '../../support/simulator/pve-request.ts';
import { runningSimulators } from '../../support/simulator/running-simulators.ts';

describe("the simulator's tasks of a migration", () => {
  const running = runningSimulators();

  async function start(events: ScenarioDocument['events'] = []) {
    const guests = [vm(100, 'pve1', 1), vm(101, 'pve1', 1, HA)];
    const { users: _, ...scenario } = ordinaryCluster(guests, { nodes: nodes(3, 8, '32Gi') });
    const simulator = await running.start({ ...scenario, events });
    const tasks = () => simulator.cluster.tasks().map(({ type, node, user }) => `${type} ${node} ${user}`);
    return { simulator, tasks };
  }

  it("are the datacenter's Bulk Migrate on a third node, the user's migration, and root's start on the target", async () => {
    const { simulator, tasks } = await start();
    simulator.control.bulkMigrate('pve3', [100], 'pve2', 'jane@pve');
    await running.clock.advance(60_000);

    expect(tasks()).to.deep.equal([
      'bulk-migrate pve3 jane@pve',
      'qmigrate pve1 jane@pve',
      'qmstart pve2 root@pam',
    ]);
  });

  it('include a failed start if the target cannot run the VM', async () => {
    const { simulator } = await start([
      { at: '1s', bulkMigrate: { node: 'pve1', guests: [100], target: 'pve2' } },
    ]);
    simulator.control.failStarts('pve2', { reason: 'no hugepages' });
    await running.clock.advance(60_000);

    expect(simulator.cluster.tasks().at(-1)).to.include({ type: 'qmstart', exitStatus: 'no hugepages' });
  });

  it("outlast a node's Bulk Migrate if HA runs them", async () => {
    const { simulator } = await start([{ at: '1s', migrateAll: { node: 'pve1', target: 'pve2' } }]);
    await running.clock.advance(120_000);

    const endOf = (wanted: string) =>
      simulator.cluster.tasks().findLast(({ type }) => type === wanted)?.endTime;
    expect(endOf('migrateall')).to.be.below(endOf('qmigrate') ?? 0);
    expect(simulator.cluster.guests().map(({ node }) => node)).to.deep.equal(['pve2', 'pve2']);
  });

  it('lack the field saved right after their start', async () => {
    const { simulator } = await start();
    const listed = async () => JSON.stringify(await pveRequest(simulator, '/cluster/tasks'));
    simulator.control.migrateAll('pve1', 'pve2');

    expect(await listed())
      .to.include('migrateall')
      .and.not.include('saved');
    await running.clock.advance(1_000);
    expect(await listed()).to.include('saved');
  });
});
