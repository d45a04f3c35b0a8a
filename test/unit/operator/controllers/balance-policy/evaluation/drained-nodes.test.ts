import { expect } from 'chai';
import {
  conditionOf,
  expectConsistentRecord,
  inFlight,
  messageOf,
} from '../../../../../support/policies/policy-assertions.ts';
import { createPolicyWorld, type PolicyWorld } from '../../../../../support/policies/policy-world.ts';

const MINUTE = 60_000;

const drain = (...drainNodes: string[]) => ({
  spec: {
    strategy: 'Optimize',
    tolerance: '100%',
    maxMigrations: 100,
    interval: '1m',
    placement: { drainNodes },
  },
});

function drained(world: PolicyWorld): string | undefined {
  return conditionOf(world, 'Drained');
}

function guestsOn(world: PolicyWorld, node: string): number {
  return [...world.proxmox.guests.values()].filter((guest) => guest.node === node).length;
}

/** Imitates `kubectl wait --for=condition=Drained`, which ignores conditions of an older generation. */
function isWaitOver(world: PolicyWorld): boolean {
  const { metadata, status } = world.policy();
  const condition = status?.conditions?.find(({ type }) => type === 'Drained');
  return condition?.status === 'True' && condition.observedGeneration === metadata.generation;
}

describe('a policy that drains nodes', () => {
  it('sets Drained to True once the nodes are empty, and not before @extended', async () => {
    const world = createPolicyWorld();
    world.proxmox.addGuest(900, 'pve1', { template: true, status: 'stopped' });
    world.apply('lab', drain('pve1'));
    const seen = new Set<string | undefined>();
    const over = await world.run(60 * MINUTE, () => {
      seen.add(drained(world));
      return isWaitOver(world);
    });
    expect(over).to.equal(true);
    expect(guestsOn(world, 'pve1')).to.equal(1);
    expect(messageOf(world, 'Drained')).to.equal(
      'No guest is left on pve1. Templates do not count: 900 on pve1.',
    );
    expect([...seen]).to.include.members(['False Migrating', 'False Settling', 'True Drained']);
    expectConsistentRecord(world);
  });

  it('announces the purpose of its plan, if the one node that is left has no imbalance @extended', async () => {
    const world = createPolicyWorld(2);
    world.apply('lab', drain('pve1'));
    await world.run(MINUTE, () => inFlight(world).length > 0);
    expect(world.events.find(({ reason }) => reason === 'Planned')?.message)
      .to.include('. pve1 is being drained. Strategy: Optimize.')
      .and.not.include('Imbalance');
  });

  it('announces the purpose of a plan that does not lower the imbalance, and otherwise only the figures @extended', async () => {
    const announcement = async (world: PolicyWorld, policy: object) => {
      world.apply('lab', policy);
      await world.run(MINUTE, () => inFlight(world).length > 0);
      return world.events.find(({ reason }) => reason === 'Planned')?.message;
    };
    expect(await announcement(createPolicyWorld(4), drain('pve1'))).to.include(
      '. pve1 is being drained. Imbalance: ',
    );
    expect(await announcement(createPolicyWorld(), { spec: { strategy: 'Optimize' } })).to.match(
      /(\)|more)\. Imbalance: /,
    );
  });

  it('reports during the run which guests cannot leave, and why', async () => {
    const world = createPolicyWorld();
    world.proxmox.addGuest(901, 'pve1', { lock: 'backup' });
    world.apply('lab', drain('pve1'));
    await world.run(MINUTE, () => inFlight(world).length > 0 && drained(world) === 'False Migrating');
    expect(messageOf(world, 'Drained')).to.match(
      /^\d migrations? in flight, \d to come\..* As of the last evaluation: pve1 still has 8 guests\. These cannot leave now: 901 \(locked \(backup\)\)\.$/,
    );
  });

  it('sets Drained to Unknown, rather than keep an old result, while it migrates or cannot reach Proxmox @extended', async () => {
    const world = createPolicyWorld();
    world.proxmox.addGuest(901, 'pve1', { memoryBytes: 2 ** 30 });
    for (const { vmid, node } of [...world.proxmox.guests.values()]) {
      if (node === 'pve6') world.proxmox.removeGuest(vmid);
    }
    const { spec } = drain('pve6');
    world.apply('lab', { spec: { ...spec, tolerance: '5%' } });
    await world.run(
      MINUTE,
      () => inFlight(world).length > 0 && conditionOf(world, 'Balanced') === 'False Migrating',
    );
    expect(drained(world)).to.equal('Unknown Migrating');
    expect(await world.run(60 * MINUTE, () => isWaitOver(world))).to.equal(true);
    world.proxmox.fail('readInventory', 'Unreachable');
    await world.run(10 * MINUTE, () => conditionOf(world, 'Ready') === 'False Unreachable');
    expect(drained(world)).to.equal('Unknown Unreachable');
  });

  it('does not report a misspelled node as empty, or the cluster as balanced', async () => {
    const world = createPolicyWorld();
    world.apply('lab', drain('PVE1'));
    await world.run(5 * MINUTE);
    expect(drained(world)).to.equal('False NodeNotFound');
    expect(conditionOf(world, 'Stalled')).to.equal('True RuleConflict');
    expect(conditionOf(world, 'Balanced')).to.equal('False StrategyExhausted');
    const why = 'drainNodes has nodes that are not in the cluster: PVE1 (did you mean pve1?).';
    expect(messageOf(world, 'Stalled')).to.equal(`In spec.placement, ${why} Correct that.`);
    const load = 'The imbalance of 75.0% is within the tolerance of 100.0%.';
    const impasse = `The policy cannot finish its drain, because ${why} Change drainNodes. ${load}`;
    expect(messageOf(world, 'Balanced')).to.equal(impasse);
    expect(messageOf(world, 'Ready')).to.equal(`In spec.placement, ${why} Correct that. ${load}`);
    const event = world.events.find(({ reason }) => reason === 'StrategyExhausted');
    expect(event?.message).to.equal(impasse);
    expect(world.proxmox.requests).to.deep.equal([]);
  });

  it('does not report a node as empty if the token cannot see all guests @extended', async () => {
    const world = createPolicyWorld();
    world.proxmox.hidesGuests = true;
    world.apply('lab', drain('pve6'));
    expect(await world.run(60 * MINUTE, () => isWaitOver(world))).to.equal(false);
    expect(drained(world)).to.equal('Unknown DataIncomplete');
  });

  it('reports Drained only for the nodes in its current spec', async () => {
    const world = createPolicyWorld();
    world.apply('lab', drain('pve6'));
    expect(await world.run(60 * MINUTE, () => isWaitOver(world))).to.equal(true);
    world.apply('lab', drain('pve6', 'pve5'));
    expect(isWaitOver(world)).to.equal(false);
    await world.run(60 * MINUTE, () => isWaitOver(world));
    expect(guestsOn(world, 'pve5')).to.equal(0);
    world.apply('lab', drain());
    await world.run(2 * MINUTE);
    expect(drained(world)).to.equal(undefined);
  });
});
