// @extended: It is slow.
import { expect } from 'chai';
import {
  expectNoHarm,
  guestsOn,
  isComplete,
  maintenanceCondition,
  stateOf,
} from '../../support/policies/maintenance-assertions.ts';
import { conditionOf, inFlight, isBalanced, messageOf } from '../../support/policies/policy-assertions.ts';
import { createPolicyWorld } from '../../support/policies/policy-world.ts';

const HOUR = 3_600_000;
const MINUTE = 60_000;
const BALANCING = { spec: { interval: '1m', tolerance: '20%', maxMigrations: 100 } };

describe('while a maintenance runs, BalancePolicies', () => {
  it('start no migration while the maintenance works on a node, and say so in the condition Ready', async () => {
    const world = createPolicyWorld();
    world.apply('lab', BALANCING);
    world.maintain({ nodes: ['pve3', 'pve4'], onlyIf: 'Always' });
    const reasons = new Set<string | undefined>();
    const over = await world.run(6 * HOUR, () => {
      const isAtWork = ['Draining', 'Rebooting', 'Settling'].includes(
        stateOf(world, world.maintenance().status?.node ?? '') ?? '',
      );
      if (isAtWork) {
        expect(inFlight(world)).to.deep.equal([]);
        reasons.add(conditionOf(world, 'Ready'));
      }
      return isComplete(world);
    });
    expect(over).to.equal(true);
    expect([...reasons]).to.include('True NodeMaintenance');
    expect(await world.run(2 * HOUR, () => isBalanced(world))).to.equal(true);
    expectNoHarm(world);
  });

  it('drop their planned migrations when a node is due, and the drain waits for their running migrations', async () => {
    const world = createPolicyWorld();
    world.proxmox.course(100, { milliseconds: 10 * MINUTE });
    world.apply('lab', {
      spec: { interval: '1m', migration: { concurrency: { total: 1 } } },
    });
    await world.run(HOUR, () => inFlight(world).length > 0);
    world.maintain({ nodes: ['pve2'], onlyIf: 'Always' });
    expect(
      await world.run(MINUTE, () => maintenanceCondition(world, 'Ready') === 'False ClusterHeld'),
    ).to.equal(true);
    expect(stateOf(world, 'pve2')).to.equal('Waiting');
    expect(await world.run(HOUR, () => stateOf(world, 'pve2') === 'Draining')).to.equal(true);
    expect(inFlight(world)).to.deep.equal([]);
    expect(world.events.map(({ reason }) => reason)).to.include('MigrationsDropped');
    expect(await world.run(HOUR, () => isComplete(world))).to.equal(true);
    expectNoHarm(world);
  });

  it('keep balancing while the maintenance is blocked by a guest that cannot move', async () => {
    const world = createPolicyWorld();
    world.proxmox.addGuest(900, 'pve3');
    world.proxmox.withLocalDisks.add(900);
    world.maintain({ nodes: ['pve3'], onlyIf: 'Always' });
    world.apply('lab', BALANCING);
    expect(await world.run(2 * HOUR, () => isBalanced(world))).to.equal(true);
    expect(world.policy().status?.history).to.not.be.empty;
    expect(maintenanceCondition(world, 'Ready')).to.equal('False GuestsLeft');
  });

  it('balance the other nodes while a drain keeps one node empty, and send no guest to that node', async () => {
    const world = createPolicyWorld();
    world.maintain({ nodes: ['pve3'], action: 'Drain' });
    expect(await world.run(HOUR, () => isComplete(world))).to.equal(true);
    expect(maintenanceCondition(world, 'Complete')).to.equal('True Drained');
    world.apply('lab', BALANCING);
    expect(await world.run(2 * HOUR, () => isBalanced(world))).to.equal(true);
    expect(world.policy().status?.history).to.not.be.empty;
    expect(guestsOn(world, 'pve3')).to.deep.equal([]);
    world.proxmox.addGuest(950, 'pve3');
    expect(await world.run(HOUR, () => guestsOn(world, 'pve3').length === 0)).to.equal(true);
    expect(await world.run(HOUR, () => isComplete(world))).to.equal(true);
    const roleOf = () => world.policy().status?.nodes?.find(({ name }) => name === 'pve3')?.role;
    expect(roleOf()).to.equal('Maintenance');
    world.removeMaintenance();
    await world.run(5 * MINUTE);
    expect(roleOf()).to.not.equal('Maintenance');
    expectNoHarm(world);
  });

  it('finish their running migrations before a drained node with a new guest is drained again', async () => {
    const world = createPolicyWorld();
    world.maintain({ nodes: ['pve3'], action: 'Drain' });
    expect(await world.run(HOUR, () => isComplete(world))).to.equal(true);
    for (const vmid of world.proxmox.guests.keys()) world.proxmox.course(vmid, { milliseconds: 2 * MINUTE });
    world.apply('lab', BALANCING);
    expect(await world.run(HOUR, () => inFlight(world).length > 0)).to.equal(true);
    world.proxmox.addGuest(950, 'pve3');
    expect(await world.run(HOUR, () => stateOf(world, 'pve3') === 'Draining')).to.equal(true);
    expect(inFlight(world)).to.deep.equal([]);
    expect(await world.run(HOUR, () => isComplete(world))).to.equal(true);
  });

  it('may use a drained node again while its maintenance is suspended, and another maintenance may run too', async () => {
    const world = createPolicyWorld();
    world.maintain({ nodes: ['pve3'], onlyIf: 'Always' });
    await world.run(HOUR, () => stateOf(world, 'pve3') === 'Drained');
    world.maintain({ nodes: ['pve3'], onlyIf: 'Always', suspend: true });
    world.apply('lab', BALANCING);
    expect(await world.run(2 * HOUR, () => guestsOn(world, 'pve3').length > 0)).to.equal(true);
    world.maintain({ nodes: ['pve4'], onlyIf: 'Always' }, 'other');
    expect(await world.run(2 * HOUR, () => isComplete(world, 'other'))).to.equal(true);
    world.maintain({ nodes: ['pve3'], onlyIf: 'Always', suspend: false });
    expect(await world.run(2 * HOUR, () => isComplete(world))).to.equal(true);
    expectNoHarm(world);
  });

  it('keep a guest that they exclude from being drained, even in mode DryRun', async () => {
    const world = createPolicyWorld();
    world.apply('lab', { spec: { mode: 'DryRun', exclusions: { vmids: [300] } } });
    world.maintain({ nodes: ['pve3'], onlyIf: 'Always' });
    expect(
      await world.run(MINUTE, () => maintenanceCondition(world, 'Ready') === 'False GuestsLeft'),
    ).to.equal(true);
    expect(world.proxmox.requests).to.deep.equal([]);
    world.apply('lab', { spec: { mode: 'DryRun' } });
    expect(await world.run(HOUR, () => isComplete(world))).to.equal(true);
    expect(messageOf(world, 'Ready')).to.include('dry run');
  });

  for (const mode of ['Automatic', 'DryRun']) {
    it(`keep the drain from sending guests to their drainNodes, even if only the newer of two policies in mode ${mode} lists them`, async () => {
      const world = createPolicyWorld(3, 4);
      world.apply('first', { spec: { mode: 'DryRun' } });
      await world.run(MINUTE);
      world.apply('lab', { spec: { mode, strategy: 'Optimize', placement: { drainNodes: ['*2'] } } });
      await world.run(HOUR);
      const before = guestsOn(world, 'pve2');
      expect(before).to.have.length(mode === 'DryRun' ? 4 : 0);
      world.maintain({ nodes: ['pve1'], onlyIf: 'Always' });
      await world.run(HOUR, () => stateOf(world, 'pve1') === 'Rebooting');
      expect(guestsOn(world, 'pve1')).to.deep.equal([]);
      expect(guestsOn(world, 'pve2')).to.deep.equal(before);
    });
  }

  it('let the maintenance drain a node in their drainNodes, and no guest returns to that node', async () => {
    const world = createPolicyWorld(3, 4);
    world.apply('lab', {
      spec: { mode: 'DryRun', strategy: 'Optimize', placement: { drainNodes: ['pve1'] } },
    });
    world.maintain({ nodes: ['pve1'], onlyIf: 'Always', afterwards: 'Return' });
    expect(await world.run(HOUR, () => isComplete(world))).to.equal(true);
    expect(guestsOn(world, 'pve1')).to.deep.equal([]);
  });

  it("resume once the maintenance is deleted, although another tool's finalizer keeps the object", async () => {
    const world = createPolicyWorld();
    for (const vmid of world.proxmox.guests.keys()) world.proxmox.course(vmid, { milliseconds: 2 * MINUTE });
    world.maintain({ nodes: ['pve3'], onlyIf: 'Always' });
    const { metadata, ...rest } = world.maintenance();
    world.api.put({ ...rest, metadata: { ...metadata, finalizers: ['example.org/backup'] } });
    await world.run(HOUR, () => stateOf(world, 'pve3') === 'Draining');
    world.removeMaintenance();
    world.apply('lab', BALANCING);
    expect(await world.run(2 * HOUR, () => isBalanced(world))).to.equal(true);
  });

  it('delay the maintenance until their PveCluster has been probed, so that their exclusions apply', async () => {
    const world = createPolicyWorld();
    world.putCluster('other');
    world.setCluster('Ready', 'other');
    world.proxmox.addGuest(900, 'pve3');
    world.proxmox.withLocalDisks.add(900);
    world.apply('lab', { spec: { mode: 'DryRun', exclusions: { vmids: [900] } } });
    world.setCluster(undefined);
    const spec = { nodes: ['pve3'], onlyIf: 'Always', guestsThatCannotMove: 'Shutdown' };
    world.maintain({ ...spec, clusterRef: { name: 'other' } });
    await world.run(HOUR);
    expect(world.proxmox.requests).to.deep.equal([]);
    world.setCluster('Ready');
    await world.run(HOUR);
    expect(maintenanceCondition(world, 'Ready')).to.equal('False GuestsLeft');
    expectNoHarm(world);
  });

  it('do not delay the maintenance if their PveCluster is being deleted', async () => {
    const world = createPolicyWorld();
    world.putCluster('old', { deletionTimestamp: new Date(world.clock.now()).toISOString() });
    world.apply('old', { spec: { clusterRef: { name: 'old' }, mode: 'DryRun' } });
    world.maintain({ nodes: ['pve3'], onlyIf: 'Always' });
    expect(await world.run(HOUR, () => isComplete(world))).to.equal(true);
  });
});
