// @extended: It runs a whole operator for each case.
import { expect } from 'chai';
import { findCondition } from '../../src/api/condition-updates.ts';
import { NEVER_ABORTED } from '../../src/lib/abort.ts';
import { PVE_CLUSTERS, type StoredCluster } from '../../src/resources/kinds.ts';
import { REBOOT_WORK, type StopWorld, stopWorlds } from '../support/maintenance/stop-world.ts';

describe('the PveCluster of a node that goes offline', () => {
  const open = stopWorlds();
  const FAILED = 'Warning NodeOffline: pve3 is offline. Run `pvecm status` on a node that is online.';
  const PLANNED = 'Normal NodeOffline: pve3 is offline after a drain or a shutdown.';
  const BACK = 'Normal NodeOnline: pve3 is back online.';

  const nodeEvents = async (world: StopWorld) =>
    (await world.events())
      .filter(({ reason }) => /^Node(Off|On)line$/.test(reason))
      .map(({ type, reason, note }) => `${type} ${reason}: ${note}`);

  async function readyMessage({ client, namespace }: StopWorld) {
    const cluster = await client.get<StoredCluster>(PVE_CLUSTERS, namespace, 'lab', NEVER_ABORTED);
    return findCondition(cluster?.status?.conditions, 'Ready')?.message;
  }

  async function change(
    world: StopWorld,
    how: 'setNodeOffline' | 'setNodeOnline' | 'shutDownNode',
    node = 'pve3',
  ) {
    world.simulator().control[how](node);
    await world.passMinutes(5);
  }

  it('names a failed node in Ready and in one Warning, even across a restart, and reports its return', async () => {
    const world = await open();
    await change(world, 'setNodeOffline');
    world.killOperator();
    world.startOperator();
    await world.passMinutes(5);
    expect(await readyMessage(world)).to.include('2 of 3 nodes online. Offline: pve3.');
    await change(world, 'setNodeOnline');
    expect(await nodeEvents(world)).to.deep.equal([FAILED, BACK]);
    expect(await readyMessage(world)).to.not.include('Offline');
  });

  it('names both nodes in Ready once the quorum is lost', async () => {
    const world = await open();
    await change(world, 'setNodeOffline');
    await change(world, 'setNodeOffline', 'pve2');
    expect(await readyMessage(world)).to.match(/no quorum.* Offline: pve2, pve3\.$/);
  });

  it('warns of no orderly shutdown, but of a failure soon after the next boot', async () => {
    const world = await open();
    for (const how of ['shutDownNode', 'setNodeOnline', 'setNodeOffline'] as const) await change(world, how);
    expect(await nodeEvents(world)).to.deep.equal([PLANNED, BACK, FAILED]);
  });

  it('does not warn if the plug of a drained node is pulled', async () => {
    const world = await open();
    await world.type('drain pve3 --yes');
    await change(world, 'setNodeOffline');
    expect(await nodeEvents(world)).to.deep.equal([PLANNED]);
  });

  it('does not warn of the reboot of a maintenance', async () => {
    const world = await open();
    await world.create(REBOOT_WORK, { nodes: ['pve3'] });
    await world.passMinutes(15);
    expect(await nodeEvents(world)).to.deep.equal([PLANNED, BACK]);
  });

  it('warns if a rebooted node fails while its guests return, and the status command names it', async () => {
    const world = await open();
    await world.create(REBOOT_WORK, { nodes: ['pve3'] });
    const isReturning = async () => {
      const { kind, status } = await world.read(REBOOT_WORK);
      return kind === 'NodeMaintenance' && status?.nodes?.[0]?.state === 'Returning';
    };
    while (!(await isReturning())) await world.passMinutes(0.1);
    await change(world, 'setNodeOffline');
    expect((await nodeEvents(world)).at(-1)).to.equal(FAILED);
    expect((await world.run('status')).stdout).to.include('pve3 is offline');
  });
});
