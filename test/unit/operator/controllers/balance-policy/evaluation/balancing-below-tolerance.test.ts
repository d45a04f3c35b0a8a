import { expect } from 'chai';
import { conditionOf, messageOf } from '../../../../../support/policies/policy-assertions.ts';
import { createPolicyWorld, type PolicyWorld } from '../../../../../support/policies/policy-world.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;

// A guest is an eighth of its node: a spread of 25 % is within the tolerance, but not within half of it.
const OPTIMIZE = { strategy: 'Optimize', tolerance: '30%', interval: '5m', maxMigrations: 1 };

function begin(spec: object = {}): PolicyWorld {
  const world = createPolicyWorld();
  world.apply('lab', { spec: { ...OPTIMIZE, ...spec } });
  return world;
}

function imbalanceOf(world: PolicyWorld): string | undefined {
  return world.policy().status?.imbalance?.value;
}

/** Returns the conditions that `kubectl get` shows side by side. */
function statesOf(world: PolicyWorld) {
  return [conditionOf(world, 'Ready'), conditionOf(world, 'Balanced')];
}

/** Puts three guests on each node, but one of pve1 on pve2. */
function spreadOut(world: PolicyWorld): void {
  [...world.proxmox.guests.values()].forEach((guest, index) => {
    guest.node = `pve${index === 0 ? 2 : 1 + (index % 6)}`;
  });
}

describe('a policy that evens out the load with Optimize', () => {
  it('continues below the tolerance until the imbalance is at half of it, also after a restart', async () => {
    const world = begin({ stabilization: { window: '15m' } });
    const isBelow = () => imbalanceOf(world) === '25.0%' && conditionOf(world, 'Ready') === 'True Migrating';
    expect(await world.run(2 * HOUR, isBelow)).to.equal(true);
    expect(conditionOf(world, 'Balanced')).to.equal('True Balanced');
    expect(world.policy().status?.balancingSince).to.be.a('string');
    expect(world.policy().status?.balancingResources).to.deep.equal(['cpu']);

    world.restart();
    expect(await world.run(HOUR, () => imbalanceOf(world) === '0.0%')).to.equal(true);
    expect(world.policy().status).to.not.have.any.keys('balancingSince', 'balancingResources');
    const requests = world.proxmox.requests.length;
    await world.run(6 * HOUR);
    expect(world.proxmox.requests).to.have.lengthOf(requests);
  });

  it('gives Ready the reason Balanced while a plan below the tolerance waits for the next evaluation @extended', async () => {
    const world = begin();
    const waits = () => world.policy().status?.activity === 'Idle';
    expect(await world.run(HOUR, waits)).to.equal(true);
    expect(statesOf(world)).to.deep.equal(['True Imbalanced', 'False Imbalanced']);

    expect(await world.run(2 * HOUR, () => waits() && imbalanceOf(world) === '25.0%')).to.equal(true);
    expect(messageOf(world, 'Ready')).to.include('Guests migrate at the next evaluation');
    expect(statesOf(world)).to.deep.equal(['True Balanced', 'True Balanced']);
  });

  it('gives Ready the reason Balanced if no migration of a plan below the tolerance can start @extended', async () => {
    const world = begin();
    expect(await world.run(2 * HOUR, () => imbalanceOf(world) === '25.0%')).to.equal(true);
    world.proxmox.runsBackupOfMany = async () => true;
    const isDropped = () => `${messageOf(world, 'Ready')}`.startsWith('None of the planned migrations');
    expect(await world.run(HOUR, isDropped)).to.equal(true);
    expect(statesOf(world)).to.deep.equal(['True Balanced', 'True Balanced']);
  });

  it('starts nothing within the tolerance @extended', async () => {
    const world = createPolicyWorld();
    spreadOut(world);
    world.apply('lab', { spec: OPTIMIZE });
    await world.run(6 * HOUR);

    expect(imbalanceOf(world)).to.equal('25.0%');
    expect(conditionOf(world, 'Balanced')).to.equal('True Balanced');
    expect(world.proxmox.requests).to.deep.equal([]);
  });

  it('requests no approval below the tolerance @extended', async () => {
    const world = begin({ mode: 'Approve' });
    const waits = () => conditionOf(world, 'Ready') === 'True AwaitingApproval';
    while (await world.run(HOUR, waits)) {
      world.apply('lab', { annotations: { 'pve-cslb.io/approve': world.policy().status?.plan?.id ?? '' } });
      await world.run(10 * MINUTE, () => !waits());
    }

    expect(imbalanceOf(world)).to.equal('25.0%');
    expect(conditionOf(world, 'Ready')).to.equal('True Balanced');
    expect(world.policy().status).to.not.have.property('balancingSince');
  });

  it('brings no guest back to a node that it left within a day, unless a rule needs it @extended', async () => {
    const spec = { ...OPTIMIZE, tolerance: '10%', stabilization: { guestCooldown: '0s' } };
    const world = createPolicyWorld();
    spreadOut(world);
    world.apply('lab', { spec });
    await world.run(HOUR, () => conditionOf(world, 'Ready') === 'True Balanced');
    const [first] = world.proxmox.requests;
    const vmid = first?.vmid ?? 0;
    expect(first).to.include({ node: 'pve2', target: 'pve1' });
    expect(world.policy().status?.departures?.map((each) => [each.vmid, each.node])).to.deep.equal([
      [vmid, 'pve2'],
    ]);

    // Now pve2 is the emptiest node, and only this guest may move.
    for (const guest of world.proxmox.guests.values()) {
      if (guest.vmid !== vmid)
        Object.assign(guest, { lock: 'backup', node: guest.node.replace('pve2', 'pve1') });
    }
    await world.run(20 * HOUR);
    const targets = () => world.proxmox.requests.slice(1).map(({ target }) => target);
    expect(targets()).to.have.lengthOf(1).and.to.not.include('pve2');

    const rule = { name: 'home', type: 'Pin', guests: { vmids: [vmid] }, nodes: ['pve2'] };
    world.apply('lab', { spec: { ...spec, placement: { rules: [rule] } } });
    await world.run(HOUR);
    expect(targets().at(-1)).to.equal('pve2');
  });
});
