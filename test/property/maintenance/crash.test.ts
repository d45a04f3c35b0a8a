// @extended: It is slow.

import { expect } from 'chai';
import { answerGate } from '../../support/maintenance/gate-answers.ts';
import { expectNoHarm, isComplete, rebooted } from '../../support/policies/maintenance-assertions.ts';
import { createPolicyWorld, type PolicyWorld } from '../../support/policies/policy-world.ts';

const HOUR = 3_600_000;
const NODES = ['pve3', 'pve5'];

/** A guest that cannot leave its node, and that Proxmox does not start with it. */
const BOUND = 900;

function begin(spec: object = {}): PolicyWorld {
  const world = createPolicyWorld();
  world.proxmox.addGuest(BOUND, 'pve3');
  world.proxmox.withLocalDisks.add(BOUND);
  world.proxmox.power.mayStop.set(BOUND, 'ByHand');
  world.maintain({ nodes: NODES, onlyIf: 'Always', guestsThatCannotMove: 'Shutdown', ...spec });
  return world;
}

async function callsUndisturbed(): Promise<number> {
  const world = begin();
  expect(await world.run(3 * HOUR, () => isComplete(world))).to.equal(true);
  return world.ioCalls;
}

describe('an interrupted rolling reboot', () => {
  // Each test tries every fifth call, so that none takes long. Reconcile timeouts are rare, and get only one test.
  const SLICES = [...[1, 2, 3, 4, 5].map((first) => ['After', first] as const), ['Late', 1] as const];
  for (const [when, first] of SLICES) {
    it(`reboots each node and restarts its guests exactly once if ${when === 'Late' ? 'a reconcile times out' : 'the operator is killed'} at API call ${first}, ${first + 5}, ${first + 10} and so on`, async () => {
      const calls = await callsUndisturbed();
      for (let at = first; at <= calls; at += 5) {
        const world = begin();
        world.crashAt({ at, when });
        expect(await world.run(6 * HOUR, () => isComplete(world)), `complete after ${at}`).to.equal(true);
        expect(rebooted(world).toSorted(), `rebooted after ${at}`).to.deep.equal(NODES);
        expect(world.proxmox.power.starts, `started after ${at}`).to.deep.equal([BOUND]);
        expect(world.proxmox.guests.get(BOUND)?.status).to.equal('running');
        expectNoHarm(world);
      }
    });
  }
});

describe('when the operator is killed at any API call, a maintenance with gates', () => {
  const GATED = { gates: ['BeforeReboot', 'AfterReboot'] };

  /** Passes each gate. Returns the gates, each with the number of reboots that were requested until then. */
  async function passGates(world: PolicyWorld, onProgress?: () => void): Promise<readonly string[]> {
    const passed: string[] = [];
    await world.run(6 * HOUR, () => {
      onProgress?.();
      const gate = answerGate(world, 'Pass');
      if (gate) passed.push(`${gate.name} ${gate.node} ${world.proxmox.power.requests.length}`);
      return isComplete(world);
    });
    return passed;
  }

  /** Returns the calls of the reconciles that change `status.gate`. The properties above cover the others. */
  async function callsAtGates(): Promise<readonly number[]> {
    const world = begin(GATED);
    const calls: number[] = [];
    let last = { gate: 'null', ioCalls: 0 };
    await passGates(world, () => {
      const gate = JSON.stringify(world.maintenance().status?.gate ?? null);
      if (gate !== last.gate) for (let at = last.ioCalls + 1; at <= world.ioCalls; at += 1) calls.push(at);
      last = { gate, ioCalls: world.ioCalls };
    });
    return calls;
  }

  it('waits once at each gate, and reboots each node between its two gates', async () => {
    const calls = await callsAtGates();
    expect(calls.length).to.be.above(40);
    for (const at of calls) {
      const world = begin(GATED);
      world.crashAt({ at, when: at % 7 === 0 ? 'Late' : 'After' });
      const passed = await passGates(world);
      expect(isComplete(world), `complete after ${at}`).to.equal(true);
      expect(rebooted(world).toSorted(), `rebooted after ${at}`).to.deep.equal(NODES);
      expect(passed, `gates after ${at}`).to.deep.equal(
        rebooted(world).flatMap((node, before) => [
          `BeforeReboot ${node} ${before}`,
          `AfterReboot ${node} ${before + 1}`,
        ]),
      );
      expectNoHarm(world);
    }
  });

  for (const outcome of ['Failed', 'TimedOut'] as const) {
    it(`reboots no node if the first gate ends in the state ${outcome}`, async () => {
      async function reachOutcome(world: PolicyWorld): Promise<boolean> {
        return await world.run(HOUR, () => {
          if (outcome === 'Failed') answerGate(world, 'Fail');
          return world.maintenance().status?.gate?.state === outcome;
        });
      }
      const spec = { ...GATED, timeouts: { gate: '3m' } };
      const undisturbed = begin(spec);
      await reachOutcome(undisturbed);
      for (let at = 1; at <= undisturbed.ioCalls; at += 1) {
        const world = begin(spec);
        world.crashAt({ at, when: 'After' });
        expect(await reachOutcome(world), `${outcome} after ${at}`).to.equal(true);
        await world.run(HOUR / 2);
        expect(world.proxmox.power.requests, `requests after ${at}`).to.deep.equal([]);
        expectNoHarm(world);
      }
    });
  }
});
