import { expect } from 'chai';
import { RETRY_NODES } from '../../../../src/api/resource.ts';
import {
  guestsOn,
  isComplete,
  maintainedNode,
  maintenanceCondition,
  rebooted,
  stateOf,
} from '../../../support/policies/maintenance-assertions.ts';
import { createPolicyWorld, type PolicyWorld } from '../../../support/policies/policy-world.ts';
import { showCluster, withoutNode } from '../../../support/proxmox-cluster/other-responses.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const KERNELS = ['6.14.8-1-pve', '6.14.11-2-pve'];
const SPEC = { nodes: ['pve3'], onlyIf: 'Always', guestsThatCannotMove: 'Shutdown' };

/** A guest that has to be started by hand after a reboot of its node. */
function bind(world: PolicyWorld, vmid: number, node: string): void {
  world.proxmox.addGuest(vmid, node);
  world.proxmox.withLocalDisks.add(vmid);
  world.proxmox.power.mayStop.set(vmid, 'ByHand');
}

describe('a node that has failed', () => {
  it('stops everything, even if a user took it from the list while it rebooted', async () => {
    const world = createPolicyWorld();
    world.maintain({ nodes: ['pve3', 'pve4'], onlyIf: 'Always' });
    await world.run(HOUR, () => stateOf(world, 'pve3') === 'Rebooting');
    world.maintain({ nodes: ['pve4'], onlyIf: 'Always' });
    world.proxmox.inactiveStorages.add('pve3');
    await world.run(3 * HOUR);
    expect(rebooted(world)).to.deep.equal(['pve3']);
  });

  it('gets its guests started once a user says that it is fixed, in the list or not', async () => {
    const world = createPolicyWorld();
    bind(world, 900, 'pve3');
    world.proxmox.power.broken.add('pve3');
    world.maintain({ ...SPEC, nodes: ['pve3', 'pve4'] });
    await world.run(HOUR, () => stateOf(world, 'pve3') === 'Failed');
    world.proxmox.power.broken.delete('pve3');
    world.maintain({ ...SPEC, nodes: ['pve4'] }, 'kernel', { [RETRY_NODES]: 'mended' });
    expect(await world.run(5 * HOUR, () => isComplete(world))).to.equal(true);
    expect(world.proxmox.guests.get(900)?.status).to.equal('running');
  });

  for (const [what, state] of [
    ['to reboot it', 'Draining'],
    ['to start its guests', 'Settling'],
  ] as const) {
    it(`leaves the other nodes to policies after Proxmox has refused ${what}`, async () => {
      const world = createPolicyWorld();
      bind(world, 900, 'pve3');
      world.maintain(SPEC);
      await world.run(HOUR, () => stateOf(world, 'pve3') === state);
      world.proxmox.power.faults.set('pve3', 'Refused');
      expect(await world.run(HOUR, () => stateOf(world, 'pve3') === 'Failed')).to.equal(true);
      const before = world.proxmox.requests.length;
      world.apply('lab', { spec: { interval: '1m', tolerance: '20%', maxMigrations: 100 } });
      expect(await world.run(HOUR, () => world.proxmox.requests.length > before)).to.equal(true);
    });
  }

  it('is named also while the cluster has no quorum', async () => {
    const world = createPolicyWorld();
    world.proxmox.power.broken.add('pve3');
    world.maintain(SPEC);
    await world.run(2 * HOUR, () => stateOf(world, 'pve3') === 'Failed');
    world.proxmox.quorate = false;
    await world.run(HOUR);
    expect(maintenanceCondition(world, 'Stalled')).to.equal('True NodeFailed');
  });

  it('gets its guests started although a user has removed the status', async () => {
    const world = createPolicyWorld(4, 0);
    bind(world, 900, 'pve3');
    world.proxmox.power.broken.add('pve3');
    world.maintain(SPEC);
    await world.run(HOUR, () => stateOf(world, 'pve3') === 'Failed');
    world.maintain(SPEC, 'kernel', { [RETRY_NODES]: 'too early' });
    await world.run(MINUTE);
    await world.run(HOUR, () => stateOf(world, 'pve3') === 'Failed');
    world.wipeMaintenance();
    await world.run(MINUTE);
    expect(stateOf(world, 'pve3')).to.equal('Failed');
    world.proxmox.power.broken.clear();
    world.maintain(SPEC, 'kernel', { [RETRY_NODES]: 'mended' });
    expect(await world.run(3 * HOUR, () => isComplete(world))).to.equal(true);
    expect(world.proxmox.guests.get(900)?.status).to.equal('running');
  });

  it('can be taken from the list when it did not reboot, also after an earlier request was lost', async () => {
    const world = createPolicyWorld(4, 2);
    world.proxmox.power.faults.set('pve3', 'LostBefore');
    world.maintain({ nodes: ['pve3'], onlyIf: 'Always' });
    await world.run(HOUR, () => world.proxmox.power.requests.length === 1);
    bind(world, 950, 'pve3');
    await world.run(5 * HOUR, () => stateOf(world, 'pve3') === 'Failed');
    world.maintain({ nodes: ['pve4'], onlyIf: 'Always' });
    await world.run(HOUR);
    expect(rebooted(world)).to.deep.equal(['pve4']);
  });

  it('is forgotten once it has left the cluster', async () => {
    const world = createPolicyWorld();
    world.proxmox.power.broken.add('pve3');
    world.proxmox.power.kernels.set('pve3', KERNELS);
    world.maintain();
    await world.run(2 * HOUR, () => stateOf(world, 'pve3') === 'Failed');
    showCluster(world.proxmox, withoutNode('pve3'));
    world.proxmox.power.kernels.set('pve5', KERNELS);
    await world.run(2 * HOUR);
    expect(rebooted(world)).to.deep.equal(['pve3', 'pve5']);
    expect(world.maintenance().status).to.not.have.property('reboot');
  });
});

describe('a node that could not be drained in time', () => {
  it('is drained and reboots once nothing keeps its guests any more', async () => {
    const world = createPolicyWorld();
    world.maintain({ nodes: ['pve1'], onlyIf: 'Always' });
    await world.run(HOUR, () => stateOf(world, 'pve1') === 'Draining');
    bind(world, 900, 'pve1');
    expect(await world.run(5 * HOUR, () => stateOf(world, 'pve1') === 'Failed')).to.equal(true);
    await world.run(10 * HOUR);
    expect(stateOf(world, 'pve1')).to.equal('Failed');
    expect(maintainedNode(world, 'pve1')?.message).to.contain('900');
    world.proxmox.withLocalDisks.delete(900);
    expect(await world.run(HOUR, () => isComplete(world))).to.equal(true);
  });

  it('gets its guests started once the token may do that again', async () => {
    const world = createPolicyWorld();
    const { power } = world.proxmox;
    bind(world, 900, 'pve3');
    world.maintain(SPEC);
    await world.run(HOUR, () => stateOf(world, 'pve3') === 'Settling');
    power.missingPrivileges = ['VM.PowerMgmt on /vms'];
    power.faults.set('pve3', 'Refused');
    await world.run(3 * HOUR);
    expect(maintenanceCondition(world, 'Stalled')).to.equal('True NodeFailed');
    const [stalled] = world.maintenance().status?.conditions?.filter(({ type }) => type === 'Stalled') ?? [];
    expect(stalled?.message).to.contain('Permission check failed. To start the guests');
    power.missingPrivileges = [];
    expect(await world.run(HOUR, () => isComplete(world))).to.equal(true);
    expect(power.starts).to.deep.equal([900]);
  });

  it('has not failed because a backup took its time', async () => {
    const world = createPolicyWorld();
    world.maintain({ nodes: ['pve1'], onlyIf: 'Always' });
    await world.run(HOUR, () => stateOf(world, 'pve1') === 'Draining');
    bind(world, 900, 'pve1');
    world.proxmox.power.stake = { tasks: ['vzdump 900'] };
    await world.run(6 * HOUR);
    expect(stateOf(world, 'pve1')).to.equal('Draining');
    world.proxmox.power.stake = {};
    world.proxmox.withLocalDisks.delete(900);
    expect(await world.run(HOUR, () => isComplete(world))).to.equal(true);
    expect(world.events.filter(({ reason }) => reason === 'NodeFailed')).to.deep.equal([]);
  });

  it('has failed when the backup hangs, as it does forever when its storage has gone', async () => {
    const world = createPolicyWorld();
    world.maintain({ nodes: ['pve1'], onlyIf: 'Always' });
    await world.run(HOUR, () => stateOf(world, 'pve1') === 'Draining');
    bind(world, 900, 'pve1');
    const name = 'vzdump 900';
    const upid = 'UPID:pve1:0001:0002:65000000:vzdump:900:root@pam:';
    world.proxmox.power.stake = { tasks: [name], oldTasks: [{ name, upid }] };
    expect(await world.run(3 * HOUR, () => stateOf(world, 'pve1') === 'Failed')).to.equal(true);
  });
});

describe('a node that leaves the cluster while it waits for its reboot', () => {
  it('does not keep the others from theirs', async () => {
    const world = createPolicyWorld();
    for (const node of ['pve3', 'pve5']) world.proxmox.power.kernels.set(node, KERNELS);
    world.proxmox.removeGuest(300);
    world.maintain();
    await world.run(HOUR, () => stateOf(world, 'pve3') === 'Drained');
    world.maintain({ suspend: true });
    await world.run(HOUR);
    showCluster(world.proxmox, withoutNode('pve3'));
    world.proxmox.unreachable.add('pve3');
    world.maintain();
    await world.run(2 * HOUR);
    expect(rebooted(world)).to.deep.equal(['pve5']);
  });
});

describe('a task that hangs', () => {
  it('makes its node fail, and is named: the start of a guest', async () => {
    const world = createPolicyWorld();
    bind(world, 900, 'pve3');
    world.maintain(SPEC);
    await world.run(HOUR, () => stateOf(world, 'pve3') === 'Settling');
    Object.assign(world.proxmox, { readRestarts: async () => new Map([[900, { kind: 'Starting' }]]) });
    await world.run(10 * MINUTE);
    expect(maintainedNode(world, 'pve3')?.message).to.equal('Guests are starting: 900.');
    await world.run(HOUR);
    expect(stateOf(world, 'pve3')).to.equal('Failed');
    expect(maintainedNode(world, 'pve3')?.message).to.contain('Guests are starting: 900.');
  });

  it('makes its node fail, and is named: a migration, which is followed anyway', async () => {
    const world = createPolicyWorld();
    world.proxmox.course(103, { milliseconds: 4 * HOUR });
    world.maintain({ nodes: ['pve1'], onlyIf: 'Always' });
    await world.run(3 * HOUR);
    expect(stateOf(world, 'pve1')).to.equal('Failed');
    expect(maintainedNode(world, 'pve1')?.message).to.contain('Migrations in flight: 103.');
    await world.run(2 * HOUR);
    expect(world.maintenance().status?.migrations ?? []).to.deep.equal([]);
  });

  it('shows how many guests are left meanwhile', async () => {
    const world = createPolicyWorld();
    for (const vmid of world.proxmox.guests.keys()) world.proxmox.course(vmid, { milliseconds: 10 * MINUTE });
    world.maintain({ nodes: ['pve1'], onlyIf: 'Always' });
    await world.run(45 * MINUTE);
    expect(maintainedNode(world, 'pve1')?.guestsLeft).to.equal(guestsOn(world, 'pve1').length);
  });
});
