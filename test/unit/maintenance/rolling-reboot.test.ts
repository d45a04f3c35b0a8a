// @extended: It is slow.
import { expect } from 'chai';
import { RETRY_NODES } from '../../../src/api/resource.ts';
import { cephWith } from '../../support/balancing/cluster-services.ts';
import {
  expectNoHarm,
  isComplete,
  maintainedNode,
  maintenanceCondition,
  rebooted,
  stateOf,
} from '../../support/policies/maintenance-assertions.ts';
import { createPolicyWorld, type PolicyWorld } from '../../support/policies/policy-world.ts';
import { SKEWED_NODES } from '../../support/proxmox-cluster/skewed-cluster.ts';

const HOUR = 3_600_000;
const MINUTE = 60_000;
const KERNELS = ['6.14.8-1-pve', '6.14.11-2-pve'];

function eventsOf(world: PolicyWorld, node: string): readonly string[] {
  return world.events
    .filter(({ reason, message }) => reason.startsWith('Node') && message.includes(node))
    .map(({ reason }) => reason);
}

describe('a rolling reboot', () => {
  it('drains and reboots each node once, one at a time, and emits an Event for each step', async () => {
    const world = createPolicyWorld();
    world.maintain({ onlyIf: 'Always' });
    expect(await world.run(3 * HOUR, () => isComplete(world))).to.equal(true);
    expect(rebooted(world).toSorted()).to.deep.equal(SKEWED_NODES);
    expect(world.proxmox.power.requests).to.have.lengthOf(6);
    expect(world.maintenance().status).to.include({ progress: '6/6' });
    expect(world.maintenance().status).to.not.have.any.keys('node', 'reboot');
    expect(eventsOf(world, 'pve1')).to.deep.equal([
      'NodeDraining',
      'NodeDrained',
      'NodeRebooting',
      'NodeSettling',
      'NodeReturning',
      'NodeDone',
    ]);
    expectNoHarm(world);
    await world.run(24 * HOUR);
    expect(rebooted(world)).to.have.lengthOf(6);
  });

  it('reboots only the nodes with a newer kernel, including kernels that are installed later', async () => {
    const world = createPolicyWorld();
    const { kernels } = world.proxmox.power;
    kernels.set('pve4', KERNELS);
    world.maintain();
    expect(await world.run(HOUR, () => isComplete(world))).to.equal(true);
    expect(rebooted(world)).to.deep.equal(['pve4']);
    expect(maintainedNode(world, 'pve4')).to.include({
      kernelBefore: '6.14.8-1-pve',
      kernelAfter: '6.14.11-2-pve',
    });
    kernels.set('pve2', KERNELS);
    expect(
      await world.run(HOUR, () => maintenanceCondition(world, 'Complete') === 'False NodesLeft'),
    ).to.equal(true);
    expect(await world.run(HOUR, () => isComplete(world))).to.equal(true);
    expect(rebooted(world)).to.deep.equal(['pve4', 'pve2']);
    expectNoHarm(world);
  });

  it('reboots a node that boots its old kernel again once for each newer kernel, and once more if a user retries it', async () => {
    const world = createPolicyWorld();
    world.proxmox.power.kernels.set('pve4', KERNELS);
    world.proxmox.power.pinned.add('pve4');
    world.maintain();
    expect(await world.run(HOUR, () => stateOf(world, 'pve4') === 'Done')).to.equal(true);
    await world.run(24 * HOUR);
    expect(rebooted(world)).to.deep.equal(['pve4']);
    expect(isComplete(world)).to.equal(true);
    const told = 'It booted 6.14.8-1-pve again although 6.14.11-2-pve is installed';
    expect(maintainedNode(world, 'pve4')?.message).to.contain(told);
    expect(world.events.find(({ reason }) => reason === 'NodeDone')?.message).to.contain(told);
    world.proxmox.power.kernels.set('pve4', [...KERNELS, '6.17.1-1-pve']);
    await world.run(24 * HOUR);
    expect(rebooted(world)).to.deep.equal(['pve4', 'pve4']);
    expect(isComplete(world)).to.equal(true);
    expect(maintainedNode(world, 'pve4')?.message).to.contain(
      'although 6.17.1-1-pve is installed, so this maintenance does not reboot it for that kernel again.',
    );
    world.proxmox.power.pinned.clear();
    world.maintain({}, 'kernel', { [RETRY_NODES]: 'unpinned' });
    await world.run(HOUR);
    expect(rebooted(world)).to.deep.equal(['pve4', 'pve4', 'pve4']);
    expect(maintainedNode(world, 'pve4')).to.include({ kernelAfter: '6.17.1-1-pve' });
    expect(maintainedNode(world, 'pve4')).to.not.have.property('message');
  });

  it('reboots each node once per window with onlyIf: EachWindow, but not a node that a user has just rebooted', async () => {
    const world = createPolicyWorld(4, 0);
    const windows = [{ schedule: '0 1,2 * * *', duration: '3h' }];
    world.maintain({ nodes: ['pve3', 'pve4'], onlyIf: 'EachWindow', windows });
    await world.run(23 * HOUR);
    expect(rebooted(world).toSorted()).to.deep.equal(['pve3', 'pve4']);
    expect(isComplete(world)).to.equal(true);
    await world.run(6 * HOUR);
    expect(isComplete(world)).to.equal(true);
    expect(rebooted(world).toSorted()).to.deep.equal(['pve3', 'pve3', 'pve4', 'pve4']);
    expectNoHarm(world);
    world.proxmox.power.rebootByHand('pve3');
    await world.run(HOUR);
    expect(rebooted(world)).to.have.lengthOf(4);
  });

  it('reboots nodes that exceed the maximum uptime', async () => {
    const world = createPolicyWorld(4, 0);
    world.proxmox.power.rebootByHand('pve1');
    await world.run(HOUR);
    world.maintain({ maxUptime: '29d' });
    expect(await world.run(3 * HOUR, () => isComplete(world))).to.equal(true);
    expect(rebooted(world).toSorted()).to.deep.equal(['pve2', 'pve3', 'pve4']);
    await world.run(28 * 24 * HOUR);
    expect(rebooted(world)).to.have.lengthOf(3);
  });

  it('does not reboot a node that a user has rebooted since the last check', async () => {
    const world = createPolicyWorld(4, 0);
    world.proxmox.power.kernels.set('pve4', KERNELS);
    world.maintain({ suspend: true });
    await world.run(MINUTE / 6);
    expect(stateOf(world, 'pve4')).to.equal('Waiting');
    world.proxmox.power.rebootByHand('pve4');
    await world.run(8 * MINUTE);
    world.maintain();
    await world.run(HOUR);
    expect(isComplete(world)).to.equal(true);
    expect(rebooted(world)).to.deep.equal([]);
  });

  it('leaves stopped guests where they are', async () => {
    const world = createPolicyWorld();
    world.proxmox.addGuest(900, 'pve3', { status: 'stopped' });
    world.proxmox.withLocalDisks.add(900);
    world.maintain({ nodes: ['pve3'], onlyIf: 'Always' });
    expect(await world.run(HOUR, () => isComplete(world))).to.equal(true);
    expect(world.proxmox.guests.get(900)?.node).to.equal('pve3');
    expect(rebooted(world)).to.deep.equal(['pve3']);
  });

  it('drains only within its windows, and returns a half-drained node to service when the window closes', async () => {
    const world = createPolicyWorld();
    world.proxmox.course(100, { milliseconds: 9 * MINUTE });
    const spec = {
      nodes: ['pve1'],
      onlyIf: 'Always',
      // The world begins at midnight.
      windows: [{ schedule: '0 1 * * *', duration: '15m' }],
      timeouts: { drain: '10m', reboot: '5m' },
    };
    world.maintain(spec);
    await world.run(55 * MINUTE);
    expect(maintenanceCondition(world, 'Ready')).to.equal('True OutsideWindow');
    expect(world.proxmox.requests).to.deep.equal([]);
    world.maintain({ ...spec, suspend: true });
    await world.run(13 * MINUTE);
    world.maintain(spec);
    await world.run(HOUR);
    expect(stateOf(world, 'pve1')).to.equal('Waiting');
    expect(world.maintenance().status).to.not.have.property('node');
    expect(rebooted(world)).to.deep.equal([]);
    const arrivals = () => world.proxmox.requests.filter(({ target }) => target === 'pve1').length;
    expect(arrivals()).to.equal(0);
    // An empty node needs guests, so balancing shows whether it is open again.
    for (const { vmid, node } of world.proxmox.guests.values()) {
      if (node === 'pve1') world.proxmox.removeGuest(vmid);
    }
    world.apply('lab', {
      spec: { interval: '1m', strategy: 'Optimize', tolerance: '0%', maxMigrations: 100 },
    });
    expect(await world.run(2 * HOUR, () => arrivals() > 0)).to.equal(true);
    world.remove();
    expect(await world.run(24 * HOUR, () => rebooted(world).length > 0)).to.equal(true);
    // The window is too short for the return, which ends in the next one.
    expect(await world.run(25 * HOUR, () => isComplete(world))).to.equal(true);
    expect(rebooted(world)).to.deep.equal(['pve1']);
    expectNoHarm(world);
  });

  it('does not start a drain if the rest of the window is too short for the reboot', async () => {
    const world = createPolicyWorld(4, 2);
    const windows = [{ schedule: '0 1 1 * *', duration: '150m' }];
    const spec = { nodes: ['pve1'], onlyIf: 'Always', windows, timeouts: { drain: '2h', reboot: '20m' } };
    world.maintain({ ...spec, suspend: true });
    await world.run(3 * HOUR + 20 * MINUTE);
    world.maintain(spec);
    await world.run(HOUR);
    expect(world.proxmox.requests).to.deep.equal([]);
  });

  it('does not reboot a node a second time if the node is removed from spec.nodes and then added back', async () => {
    const world = createPolicyWorld();
    const spec = { nodes: ['pve3', 'pve4'], onlyIf: 'Always' };
    world.maintain(spec);
    await world.run(3 * HOUR, () => isComplete(world));
    world.maintain({ ...spec, nodes: ['pve4'] });
    await world.run(HOUR);
    world.maintain(spec);
    await world.run(3 * HOUR);
    expect(rebooted(world)).to.have.members(spec.nodes);
  });

  it('drains a node only once even if the first reboot request is lost', async () => {
    const world = createPolicyWorld();
    world.proxmox.power.kernels.set('pve3', KERNELS);
    world.proxmox.power.faults.set('pve3', 'LostBefore');
    world.maintain();
    expect(await world.run(3 * HOUR, () => isComplete(world))).to.equal(true);
    expect(eventsOf(world, 'pve3').filter((reason) => reason === 'NodeDraining')).to.have.lengthOf(1);
  });

  it("does not time a node out when the operator's clock is set forward", async () => {
    const world = createPolicyWorld();
    world.maintain({ nodes: ['pve3'], onlyIf: 'Always' });
    await world.run(HOUR, () => stateOf(world, 'pve3') === 'Rebooting');
    world.leapWall(30 * MINUTE);
    await world.run(HOUR);
    expect(stateOf(world, 'pve3')).to.equal('Done');
  });

  it('waits if the drain would fill other nodes above relieveAbove, unless the policy sets overfill: Allow', async () => {
    const world = createPolicyWorld(3, 0);
    for (const [index, node] of [...SKEWED_NODES.slice(0, 3), ...SKEWED_NODES.slice(0, 3)].entries()) {
      world.proxmox.addGuest(100 + index, node, { memoryBytes: 30 * 2 ** 30 });
    }
    world.proxmox.power.kernels.set('pve1', KERNELS);
    world.maintain();
    await world.run(HOUR);
    expect(stateOf(world, 'pve1')).to.equal('Waiting');
    expect(world.proxmox.requests).to.deep.equal([]);
    expect(JSON.stringify(world.maintenance().status)).to.include(
      'lack memory (3Gi on pve2 and 3Gi on pve3)',
    );
    world.apply('lab', { spec: { mode: 'DryRun', placement: { overfill: 'Allow' } } });
    expect(await world.run(HOUR, () => isComplete(world))).to.equal(true);
    expect(rebooted(world)).to.deep.equal(['pve1']);
  });

  it('skips a node that Ceph cannot spare', async () => {
    const world = createPolicyWorld(4, 2);
    const readShutdownImpact = world.proxmox.readShutdownImpact.bind(world.proxmox);
    Object.assign(world.proxmox, {
      async readShutdownImpact(node: string, signal: AbortSignal) {
        const stake = await readShutdownImpact(node, signal);
        const ceph = cephWith([{ weight: 'Unsafe', message: 'A pool would have 1 of 2 replicas' }]);
        return node === 'pve1' ? { ...stake, ceph } : stake;
      },
    });
    world.maintain({ onlyIf: 'Always' });
    await world.run(3 * HOUR);
    expect(rebooted(world)).to.have.members(['pve2', 'pve3', 'pve4']);
  });

  it('starts a drain only if the durations of earlier nodes suggest that it will finish within the window', async () => {
    const world = createPolicyWorld(4, 2);
    for (const vmid of world.proxmox.guests.keys()) world.proxmox.course(vmid, { milliseconds: 4 * MINUTE });
    const windows = [{ schedule: '0 1 * * *', duration: '40m' }];
    world.maintain({ onlyIf: 'Always', windows, timeouts: { drain: '30m', reboot: '8m' } });
    await world.run(2 * HOUR);
    const first = rebooted(world).length;
    expect(first).to.be.greaterThan(0);
    expect(maintenanceCondition(world, 'Ready')).to.equal('True OutsideWindow');
    // No node was drained without being rebooted.
    const begun = world.events.filter(({ reason }) => reason === 'NodeDraining');
    expect(begun).to.have.lengthOf(first);
    expect(await world.run(96 * HOUR, () => isComplete(world))).to.equal(true);
    expect(rebooted(world)).to.have.lengthOf(4);
  });

  it('warns of a cron schedule that restricts both the day of the month and the weekday', async () => {
    const world = createPolicyWorld();
    world.maintain({ windows: [{ schedule: '0 2 1-7 * 0', duration: '4h' }], onlyIf: 'Always' });
    await world.run(MINUTE);
    const { conditions } = world.maintenance().status ?? {};
    expect(conditions?.find(({ type }) => type === 'Ready')?.message).to.contain(
      "for one week of the month, write '0 2 * * 0#1'",
    );
  });

  for (const [title, pause] of [
    ['outside its windows', { windows: [{ schedule: '0 1 * * *', duration: '2h' }] }],
    ['while it is suspended', { suspend: true }],
  ] as const) {
    it(`does not count the time ${title} towards timeouts.drain, even if a migration is still running`, async () => {
      const world = createPolicyWorld();
      const spec = { nodes: ['pve1'], onlyIf: 'Always', timeouts: { drain: '1h', reboot: '5m' } };
      world.proxmox.course(103, { milliseconds: 3 * HOUR });
      await world.run(2 * HOUR + 10 * MINUTE);
      world.maintain(spec);
      const migrates = () =>
        world.maintenance().status?.migrations?.some(({ vmid }) => vmid === 103) ?? false;
      expect(await world.run(20 * MINUTE, migrates)).to.equal(true);
      world.maintain({ ...spec, ...pause });
      await world.run(5 * HOUR);
      expect(stateOf(world, 'pve1')).to.equal('Waiting');
    });
  }

  it('resets the count of lost requests for each new reboot', async () => {
    const world = createPolicyWorld();
    const { power } = world.proxmox;
    power.kernels.set('pve3', KERNELS);
    world.maintain({ nodes: ['pve3'] });
    for (const count of [1, 2]) {
      power.faults.set('pve3', 'LostBefore');
      await world.run(HOUR, () => power.requests.length === count);
    }
    world.maintain({ nodes: ['pve3'], suspend: true });
    await world.run(HOUR, () => stateOf(world, 'pve3') === 'Drained');
    power.rebootByHand('pve3');
    await world.run(HOUR);
    world.maintain({ nodes: ['pve3'] });
    expect(await world.run(2 * HOUR, () => isComplete(world))).to.equal(true);
    power.kernels.set('pve3', [...KERNELS, '6.17.1-1-pve']);
    power.faults.set('pve3', 'LostBefore');
    await world.run(3 * HOUR);
    expect(stateOf(world, 'pve3')).to.equal('Done');
  });

  it('counts only the nodes in spec.nodes in its progress', async () => {
    const world = createPolicyWorld();
    world.maintain();
    await world.run(HOUR, () => isComplete(world));
    world.maintain({ nodes: ['pve4'] });
    await world.run(HOUR);
    expect(world.maintenance().status).to.include({ progress: '1/1' });
  });
});
