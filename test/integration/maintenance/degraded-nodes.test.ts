// @extended: It reboots simulated nodes.

import { expect } from 'chai';
import {
  answerWith,
  failReads,
  type HostWorld,
  hostWorlds,
  MINUTE_MS,
  NEW_KERNEL,
  outdatedCluster,
} from '../../support/maintenance/host-world.ts';
import { HA, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';

/** pve1 is empty, so it reboots first, and pve2 second. */
const GUESTS = [vm(200, 'pve2', 4), vm(300, 'pve3', 4), vm(301, 'pve3', 4)];
const QUICK = { timeouts: { drain: '2h', reboot: '10m' } };
const CEPH = { ceph: { monitors: ['pve1', 'pve2', 'pve3'] } };

function expectStalledAfter(world: HostWorld, rebooted: readonly string[], text: string): void {
  const { kernelBefore = 'none' } = world.entry('pve1') ?? {};
  expect(world.stalled()?.message).to.include(text).and.include(kernelBefore).and.include(NEW_KERNEL);
  expect(world.stalled()?.message).not.to.include('Shutdown');
  expect(world.rebooted()).to.deep.equal(rebooted);
  expect(world.isComplete()).to.equal(false);
}

const failedMigrations = (world: HostWorld) =>
  world.simulator.cluster
    .tasks()
    .filter(({ type, exitStatus }) => type === 'qmigrate' && exitStatus !== 'OK');

describe('a rebooted node', function () {
  this.timeout(300_000);
  const open = hostWorlds();

  it('stalls the maintenance until a bridge that it has lost, and that guests on other nodes use, is repaired', async () => {
    const guests = [vm(300, 'pve3', 4, { config: { net1: 'virtio=BC:24:11:00:00:09,bridge=dmz' } })];
    const cluster = outdatedCluster(guests, { networks: [{ name: 'vmbr0' }, { name: 'dmz' }] });
    const world = await open(cluster, {
      ...QUICK,
      nodes: ['pve1', 'pve2'],
      guestsThatCannotMove: 'Shutdown',
    });
    world.simulator.control.addBootFault({ node: 'pve1', missingBridge: 'dmz' });
    await world.settle(15);
    expectStalledAfter(world, ['pve1'], 'Bridges are not active on pve1: dmz.');
    world.simulator.control.repairNode('pve1');
    expect(await world.finish(20)).to.equal(true);
  });

  it('stalls the maintenance while its bridges cannot be read', async () => {
    const world = await open(outdatedCluster(GUESTS), QUICK);
    await world.pass(5 * MINUTE_MS, () => world.boots('pve1') === 1);
    failReads(world.simulator, /^\/nodes\/pve1\/network\/vmbr0$/);
    await world.settle(15);
    expectStalledAfter(world, ['pve1'], 'The bridges of pve1 could not be read');
  });

  it('stalls the maintenance if an SDN zone is no longer available', async () => {
    const world = await open(outdatedCluster(GUESTS), QUICK);
    const zones = /^\/nodes\/pve1\/sdn\/zones$/;
    answerWith(world.simulator, zones, [{ zone: 'evpn', status: 'available' }]);
    await world.pass(5 * MINUTE_MS, () => world.boots('pve1') === 1);
    world.simulator.control.clearFaults();
    answerWith(world.simulator, zones, [{ zone: 'evpn', status: 'error' }]);
    await world.settle(15);
    expectStalledAfter(world, ['pve1'], 'SDN zones are not available on pve1: evpn.');
  });

  it('stalls the maintenance while its OSDs stay down, even if Ceph has recovered, until nodesThatMayBeDegraded lists the node', async () => {
    const world = await open(outdatedCluster([], CEPH, 5), { ...QUICK, nodes: ['pve1', 'pve2'] });
    world.simulator.control.addBootFault({ node: 'pve1', osdsDown: true });
    await world.pass(20 * MINUTE_MS);
    expectStalledAfter(world, ['pve1'], 'Ceph daemons do not run on pve1 any more: osd.0, osd.1.');
    world.edit({ nodesThatMayBeDegraded: ['pve1'] });
    expect(await world.finish(20)).to.equal(true);
  });

  it('counts as done although its OSDs are down, if those OSDs were already out before the reboot', async () => {
    const world = await open(outdatedCluster([], CEPH, 5), {
      nodes: ['pve1'],
      onlyIf: 'Always',
      suspend: true,
    });
    world.simulator.control.addBootFault({ node: 'pve1', osdsDown: true });
    world.simulator.control.reboot('pve1');
    await world.pass(14 * MINUTE_MS);
    world.edit({ suspend: false });
    expect(await world.finish(15)).to.equal(true);
  });

  it('stalls the maintenance while its Ceph manager is stopped', async () => {
    const world = await open(outdatedCluster([], CEPH), QUICK);
    await world.pass(5 * MINUTE_MS, () => world.boots('pve1') === 1);
    answerWith(world.simulator, /\/ceph\/mgr$/, [{ name: 'pve1', host: 'pve1', state: 'stopped' }]);
    await world.settle(15);
    expectStalledAfter(world, ['pve1'], 'mgr.pve1');
  });

  it('that has lost a bridge stalls the maintenance, even with nodesThatMayBeDegraded, and no guest that needs the bridge is shut down', async () => {
    const guests = [vm(200, 'pve2', 4, { config: { net1: 'virtio=BC:24:11:00:00:09,bridge=dmz' } })];
    const networks = [{ name: 'vmbr0' }, { name: 'dmz', nodes: ['pve1', 'pve2'] }];
    const world = await open(outdatedCluster(guests, { networks }), {
      nodes: ['pve1', 'pve2'],
      nodesThatMayBeDegraded: ['pve1'],
      guestsThatCannotMove: 'Shutdown',
    });
    world.simulator.control.addBootFault({ node: 'pve1', missingBridge: 'dmz' });
    await world.settle(30);
    expect(world.stalled()?.message)
      .to.include('pve1 cannot take it since its reboot')
      .and.not.include('Shutdown');
    expect(world.rebooted()).to.deep.equal(['pve1']);
  });

  it('whose new kernel lacks a CPU flag does not cause the shutdown of a VM that needs the flag', async () => {
    const cluster = outdatedCluster([vm(200, 'pve2', 4, { cpuType: 'host' })]);
    const hosts = cluster.nodes.map((node) => (node.name === 'pve3' ? { ...node, cpuModel: 'Other' } : node));
    const world = await open(
      { ...cluster, nodes: hosts },
      { nodes: ['pve1', 'pve2'], guestsThatCannotMove: 'Shutdown' },
    );
    world.simulator.control.addBootFault({ node: 'pve1', missingCpuFlag: 'avx2' });
    await world.settle(30);
    expect(world.stalled()?.message)
      .to.include('pve1 cannot take it since its reboot')
      .and.not.include('Shutdown');
    expect(world.rebooted()).to.deep.equal(['pve1']);
  });

  it('stalls the maintenance until a user retries, if the node resets itself after it was marked Done', async () => {
    const world = await open(outdatedCluster([]));
    world.simulator.control.addBootFault({ node: 'pve1', resetAfter: '8m' });
    await world.pass(20 * MINUTE_MS, () => world.entry('pve1')?.state === 'Done');
    await world.pass(20 * MINUTE_MS);
    expect(world.entry('pve1')?.defect?.kind).to.equal('Reset');
    expect(world.stalled()?.message).to.include('pve1 has reset itself').and.include(NEW_KERNEL);
    expect(world.rebooted()).not.to.include('pve3');
    expect(world.status().hold).to.equal(undefined);
    world.retry();
    expect(await world.finish(30)).to.equal(true);
  });

  it('keeps the maintenance from completing if it is the last node and resets itself in the state Settling @search', async () => {
    const world = await open(outdatedCluster(GUESTS), { nodes: ['pve1'] });
    world.simulator.control.addBootFault({ node: 'pve1', resetAfter: '3m' });
    await world.pass(16 * MINUTE_MS);
    expectStalledAfter(world, ['pve1'], 'pve1 has reset itself');
  });

  it('does not stall the maintenance if an admin reboots the node again after it was marked Done', async () => {
    const world = await open(outdatedCluster([]));
    await world.pass(20 * MINUTE_MS, () => world.entry('pve2')?.state === 'Settling');
    world.simulator.control.reboot('pve1');
    await world.settle(30);
    expect(world.isComplete()).to.equal(true);
    expect(world.boots('pve1')).to.equal(2);
  });

  it('leaves a finished maintenance Complete if the node resets itself later', async () => {
    const world = await open(outdatedCluster([]), { nodes: ['pve1'] });
    world.simulator.control.addBootFault({ node: 'pve1', resetAfter: '8m' });
    await world.pass(25 * MINUTE_MS);
    expect(world.boots('pve1')).to.equal(2);
    expect(world.isComplete()).to.equal(true);
  });

  for (const [kind, more] of [
    ['VM', {}],
    ['VM under HA', HA],
  ] as const) {
    it(`stalls the maintenance as soon as one ${kind} fails to start on migrating to that node${searchUnless(kind === 'VM under HA')}`, async () => {
      const world = await open(outdatedCluster([vm(200, 'pve2', 4, more), ...GUESTS.slice(1)]));
      world.simulator.control.addBootFault({ node: 'pve1', failStarts: true });
      await world.pass(25 * MINUTE_MS);
      expectStalledAfter(world, ['pve1'], 'pve1 has failed to start a guest since its reboot (guest 200)');
      expect(failedMigrations(world)).to.have.lengthOf(1);
    });
  }

  it('that has failed to start a guest receives no more guests, and the maintenance completes, if nodesThatMayBeDegraded lists the node', async () => {
    const world = await open(outdatedCluster(GUESTS), { nodesThatMayBeDegraded: ['pve1'] });
    world.simulator.control.addBootFault({ node: 'pve1', failStarts: true });
    expect(await world.finish(60)).to.equal(true);
    expect(failedMigrations(world)).to.have.lengthOf(1);
  });

  it('does not stall the maintenance if one migration to the node is aborted without a failed guest start', async () => {
    const world = await open(outdatedCluster(GUESTS), { nodes: ['pve1', 'pve2'] });
    world.simulator.control.failNextMigration(200, 'migration aborted');
    await world.settle(40);
    expect(world.isComplete()).to.equal(true);
    expect(failedMigrations(world)).to.have.lengthOf(1);
  });
});

describe('a drain with a broken target', function () {
  this.timeout(300_000);
  const open = hostWorlds();

  it('sends a VM to another node after its migration to the emptiest node has failed', async () => {
    const world = await open(outdatedCluster(GUESTS), { action: 'Drain', nodes: ['pve2'] });
    world.simulator.control.failStarts('pve1');
    expect(await world.finish(15)).to.equal(true);
    expect(failedMigrations(world)).to.have.lengthOf(1);
  });

  it('tries the failed target again if no other node has room', async () => {
    const guests = [vm(200, 'pve2', 32), vm(300, 'pve3', 60)];
    const world = await open(outdatedCluster(guests), { action: 'Drain', nodes: ['pve2'] });
    world.simulator.control.failNextMigration(200, 'migration aborted');
    expect(await world.finish(25)).to.equal(true);
    expect(world.simulator.cluster.guests().find(({ vmid }) => vmid === 200)?.node).to.equal('pve1');
  });
});
