import { expect } from 'chai';
import { holdPoolOf } from '../../../src/proxmox/inventory/hold-pools.ts';
import { NODE_MAINTENANCES, PVE_CLUSTERS } from '../../../src/resources/kinds.ts';
import {
  guestsOn,
  isComplete,
  maintenanceCondition,
  stateOf,
} from '../../support/policies/maintenance-assertions.ts';
import { createPolicyWorld, type PolicyWorld } from '../../support/policies/policy-world.ts';

const HOUR = 3_600_000;
const MINUTE = 60_000;
const BALANCING = { spec: { interval: '1m', tolerance: '20%', maxMigrations: 100 } };
const DRAIN = { action: 'Drain', nodes: ['pve3'] };
const CLOSED_WINDOW = { windows: [{ schedule: '0 0 29 2 *', duration: '5h' }] };

const targetsOf = ({ proxmox }: PolicyWorld) => proxmox.requests.map(({ target }) => target);

/** Returns a world whose Kubernetes was lost during a drain of pve3. */
async function afterLoss(isReached: (world: PolicyWorld) => boolean) {
  const world = createPolicyWorld();
  for (const vmid of [900, 901]) world.proxmox.addGuest(vmid, 'pve3');
  world.maintain(DRAIN);
  expect(await world.run(HOUR, () => isReached(world))).to.equal(true);
  world.api.remove(NODE_MAINTENANCES.kind, 'lab/kernel');
  world.api.remove(PVE_CLUSTERS.kind, 'lab/lab');
  world.putCluster();
  world.setCluster('Ready');
  world.restart();
  const earlier = world.proxmox.requests.length;
  return { world, newTargets: () => targetsOf(world).slice(earlier) };
}

describe('a drain that is restored without its status', () => {
  for (const [situation, spec] of [
    ['that is reconciled first', {}],
    ["after the drain's window has closed", CLOSED_WINDOW],
  ] as const) {
    it(`keeps its node from a policy ${situation} @extended`, async () => {
      const { world, newTargets } = await afterLoss(isComplete);
      world.apply('lab', BALANCING);
      world.maintain({ ...DRAIN, ...spec });
      await world.run(5 * MINUTE);

      expect(newTargets()).to.not.be.empty;
      expect(newTargets()).to.not.include('pve3');
    });
  }

  it('keeps its half-drained node from a policy, also while it waits for its former lock @extended', async () => {
    const { world, newTargets } = await afterLoss((each) => guestsOn(each, 'pve3').length === 1);
    world.apply('lab', BALANCING);
    world.maintain(DRAIN);
    await world.run(5 * MINUTE);

    expect(maintenanceCondition(world, 'Ready')).to.equal('False ClusterHeld');
    expect(newTargets()).to.not.be.empty;
    expect(newTargets()).to.not.include('pve3');
  });

  it('goes before a restored drain that was waiting for it @extended', async () => {
    const { world, newTargets } = await afterLoss(isComplete);
    world.maintain({ action: 'Drain', nodes: ['pve1'] }, 'next');
    world.maintain(DRAIN);
    await world.clock.advance(MINUTE);
    await world.run(5 * MINUTE);

    expect(newTargets()).to.deep.equal([]);
    expect(maintenanceCondition(world, 'Complete')).to.equal('True Drained');
  });
});

describe('a drain that has not begun', () => {
  for (const [situation, spec, vmids] of [
    ['is suspended', { suspend: true }, []],
    ['waits for its window, and that node has guests', CLOSED_WINDOW, [900]],
    ['has an invalid window', { windows: [{ schedule: '99 0 * * *', duration: '5h' }] }, [900]],
  ] as const) {
    it(`leaves its node to the policies while it ${situation}`, async () => {
      const world = createPolicyWorld();
      for (const vmid of vmids) world.proxmox.addGuest(vmid, 'pve3');
      world.maintain({ ...DRAIN, ...spec });
      world.apply('lab', BALANCING);
      expect(await world.run(HOUR, () => targetsOf(world).includes('pve3'))).to.equal(true);
    });
  }

  it('leaves its node to the policies while a guest that cannot move blocks it', async () => {
    const world = createPolicyWorld();
    world.proxmox.addGuest(900, 'pve3');
    world.proxmox.withLocalDisks.add(900);
    world.maintain(DRAIN);
    world.apply('lab', BALANCING);
    expect(await world.run(HOUR, () => targetsOf(world).includes('pve3'))).to.equal(true);
  });

  it("leaves its node to the policies while it waits for another drain's end @extended", async () => {
    const world = createPolicyWorld();
    world.maintain({ action: 'Drain', nodes: ['pve4'] }, 'first');
    expect(await world.run(HOUR, () => isComplete(world, 'first'))).to.equal(true);
    world.proxmox.addGuest(900, 'pve3');
    world.maintain(DRAIN);
    world.apply('lab', BALANCING);
    expect(await world.run(HOUR, () => targetsOf(world).includes('pve3'))).to.equal(true);
  });

  it('leaves its node to the policies while it waits for the end of a `cslb drain`', async () => {
    const world = createPolicyWorld();
    const { readInventory } = world.proxmox;
    world.proxmox.readInventory = async (...args) => ({
      ...(await readInventory(...args)),
      pools: [holdPoolOf('pve4')],
    });
    world.proxmox.addGuest(900, 'pve3');
    world.maintain(DRAIN);
    world.apply('lab', BALANCING);
    expect(await world.run(HOUR, () => targetsOf(world).includes('pve3'))).to.equal(true);
    expect(maintenanceCondition(world, 'Ready')).to.equal('False ClusterHeld');
  });

  it('leaves its node to the policies while a lock that only a user removes stalls it', async () => {
    const world = createPolicyWorld();
    world.proxmox.power.lock = 'No reboots this week';
    world.proxmox.addGuest(900, 'pve3');
    world.maintain(DRAIN);
    world.apply('lab', BALANCING);
    expect(await world.run(HOUR, () => targetsOf(world).includes('pve3'))).to.equal(true);
    expect(maintenanceCondition(world, 'Stalled')).to.equal('True ClusterHeld');
  });

  it('holds up no other maintenance while it waits for its window, although its node is empty', async () => {
    const world = createPolicyWorld();
    world.maintain({ ...DRAIN, ...CLOSED_WINDOW }, 'later');
    world.maintain({ action: 'Drain', nodes: ['pve1'] });
    expect(await world.run(HOUR, () => stateOf(world, 'pve1') === 'Draining')).to.equal(true);
  });

  it('does not wait for another such drain, if both nodes are empty', async () => {
    const world = createPolicyWorld();
    world.maintain(DRAIN);
    world.maintain({ action: 'Drain', nodes: ['pve4'] }, 'next');
    await world.run(MINUTE);
    expect([stateOf(world, 'pve3'), stateOf(world, 'pve4', 'next')]).to.have.members(['Drained', 'Waiting']);
  });

  it('holds up no other maintenance if the cluster has no node of its name', async () => {
    const world = createPolicyWorld();
    world.maintain({ action: 'Drain', nodes: ['pve9'] }, 'typo');
    world.maintain({ action: 'Drain', nodes: ['pve1'] });
    expect(await world.run(HOUR, () => stateOf(world, 'pve1') === 'Draining')).to.equal(true);
  });

  it("lets a reboot finish its turn, although that has emptied the drain's node @extended", async () => {
    const world = createPolicyWorld();
    world.proxmox.addGuest(900, 'pve3');
    world.maintain({ nodes: ['pve3', 'pve1'], onlyIf: 'Always' });
    expect(await world.run(HOUR, () => stateOf(world, 'pve3') === 'Drained')).to.equal(true);
    world.maintain(DRAIN, 'drain');
    expect(await world.run(HOUR, () => stateOf(world, 'pve3') === 'Done')).to.equal(true);
  });
});
