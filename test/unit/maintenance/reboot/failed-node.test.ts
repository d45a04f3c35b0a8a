// @extended: It is slow.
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

describe('a node that a maintenance has marked Failed', () => {
  it('blocks further reboots, even if a user removed the node from spec.nodes during its reboot', async () => {
    const world = createPolicyWorld();
    world.maintain({ nodes: ['pve3', 'pve4'], onlyIf: 'Always' });
    await world.run(HOUR, () => stateOf(world, 'pve3') === 'Rebooting');
    world.maintain({ nodes: ['pve4'], onlyIf: 'Always' });
    world.proxmox.inactiveStorages.add('pve3');
    await world.run(3 * HOUR);
    expect(rebooted(world)).to.deep.equal(['pve3']);
  });

  it('gets its guests started after a retry, even if spec.nodes no longer lists the node', async () => {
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
    ['the reboot', 'Draining'],
    ['to start the guests', 'Settling'],
  ] as const) {
    it(`does not keep policies from balancing after Proxmox has refused ${what}`, async () => {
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

  it('remains the reason of the condition Stalled while the cluster has no quorum', async () => {
    const world = createPolicyWorld();
    world.proxmox.power.broken.add('pve3');
    world.maintain(SPEC);
    await world.run(2 * HOUR, () => stateOf(world, 'pve3') === 'Failed');
    world.proxmox.quorate = false;
    await world.run(HOUR);
    expect(maintenanceCondition(world, 'Stalled')).to.equal('True NodeFailed');
  });

  it('gets its guests started after a retry, although a user has wiped the status', async () => {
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

  it('stops blocking other nodes once removed from spec.nodes, if its only reboot request was lost', async () => {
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

  it('stops blocking other nodes once it is removed from the cluster', async () => {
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

describe('a node under maintenance', () => {
  it('is marked Failed after timeouts.drain if a guest cannot move, and is drained and rebooted once the guest can', async () => {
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

  it('gets its guests started after the reboot once the token has the missing VM.PowerMgmt again', async () => {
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

  it('is not marked Failed after timeouts.drain while a running backup blocks the drain', async () => {
    const world = createPolicyWorld();
    world.maintain({ nodes: ['pve1'], onlyIf: 'Always' });
    await world.run(HOUR, () => stateOf(world, 'pve1') === 'Draining');
    bind(world, 900, 'pve1');
    world.proxmox.power.stake = { tasks: ['vzdump 900'], backup: 'Running' };
    await world.run(6 * HOUR);
    expect(stateOf(world, 'pve1')).to.equal('Draining');
    world.proxmox.power.stake = {};
    world.proxmox.withLocalDisks.delete(900);
    expect(await world.run(HOUR, () => isComplete(world))).to.equal(true);
    expect(world.events.filter(({ reason }) => reason === 'NodeFailed')).to.deep.equal([]);
  });

  it('is marked Failed if a hanging backup blocks the drain', async () => {
    const world = createPolicyWorld();
    world.maintain({ nodes: ['pve1'], onlyIf: 'Always' });
    await world.run(HOUR, () => stateOf(world, 'pve1') === 'Draining');
    bind(world, 900, 'pve1');
    const name = 'vzdump 900';
    const upid = 'UPID:pve1:0001:0002:65000000:vzdump:900:root@pam:';
    world.proxmox.power.stake = { tasks: [name], oldTasks: [{ name, upid }], backup: 'Hung' };
    expect(await world.run(3 * HOUR, () => stateOf(world, 'pve1') === 'Failed')).to.equal(true);
  });
});

describe('when a node is removed from the cluster while it waits for its reboot,', () => {
  it('the other nodes still reboot', async () => {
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

describe('a maintenance with a slow task', () => {
  it("marks the node Failed, and names the guest, if a guest's start hangs", async () => {
    const world = createPolicyWorld();
    bind(world, 900, 'pve3');
    world.maintain(SPEC);
    await world.run(HOUR, () => stateOf(world, 'pve3') === 'Settling');
    Object.assign(world.proxmox, { readRestarts: async () => new Map([[900, { kind: 'Starting' }]]) });
    await world.run(10 * MINUTE);
    expect(maintainedNode(world, 'pve3')?.message).to.match(
      /^Guests are starting: 900\. The maintenance stalls if that lasts until \S+$/,
    );
    await world.run(HOUR);
    expect(stateOf(world, 'pve3')).to.equal('Failed');
    expect(maintainedNode(world, 'pve3')?.message).to.contain('Guests are starting: 900.');
  });

  it('marks the node Failed and names the guest if a migration outlasts timeouts.drain, and still follows the migration to its end', async () => {
    const world = createPolicyWorld();
    world.proxmox.course(103, { milliseconds: 4 * HOUR });
    world.maintain({ nodes: ['pve1'], onlyIf: 'Always' });
    await world.run(3 * HOUR);
    expect(stateOf(world, 'pve1')).to.equal('Failed');
    expect(maintainedNode(world, 'pve1')?.message).to.contain('Migrations in flight: 103.');
    await world.run(2 * HOUR);
    expect(world.maintenance().status?.history?.find(({ vmid }) => vmid === 103)).to.include({
      source: 'pve1',
      outcome: 'Succeeded',
    });
  });

  it('shows the number of guests left on the node while the migrations run', async () => {
    const world = createPolicyWorld();
    for (const vmid of world.proxmox.guests.keys()) world.proxmox.course(vmid, { milliseconds: 10 * MINUTE });
    world.maintain({ nodes: ['pve1'], onlyIf: 'Always' });
    await world.run(45 * MINUTE);
    expect(maintainedNode(world, 'pve1')?.guestsLeft).to.equal(guestsOn(world, 'pve1').length);
  });
});
