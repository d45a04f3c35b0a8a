// @extended: It is slow.

import { expect } from 'chai';
import { answerGate } from '../../support/maintenance/gate-answers.ts';
import { callsUpTo } from '../../support/policies/killable-calls.ts';
import { expectNoHarm, isComplete, rebooted } from '../../support/policies/maintenance-assertions.ts';
import { createPolicyWorld, type PolicyWorld } from '../../support/policies/policy-world.ts';
import { sampledKills } from '../../support/properties/searches.ts';

const HOUR = 3_600_000;
const NODES = ['pve2', 'pve3'];

/** A guest that cannot leave its node, and that Proxmox does not start with it. */
const BOUND = 900;

function begin(spec: object = {}): PolicyWorld {
  const world = createPolicyWorld(3, 1);
  world.proxmox.addGuest(BOUND, 'pve3');
  world.proxmox.withLocalDisks.add(BOUND);
  world.proxmox.power.mayStop.set(BOUND, 'ByHand');
  world.maintain({ nodes: NODES, onlyIf: 'Always', guestsThatCannotMove: 'Shutdown', ...spec });
  return world;
}

describe('an interrupted rolling reboot', () => {
  // Reconcile timeouts are rare, so they are tried only at every fifth call.
  for (const [when, what, step, sampleDivisor] of [
    ['After', 'the operator is killed at any', 1, 10],
    ['Late', 'a reconcile times out at an', 5, 4],
  ] as const) {
    it(`reboots each node and restarts its guests exactly once if ${what} API call @sampled`, async () => {
      const undisturbed = begin();
      expect(await undisturbed.run(3 * HOUR, () => isComplete(undisturbed))).to.equal(true);
      const calls = callsUpTo(undisturbed.ioCalls).filter((_, index) => index % step === 0);
      for (const at of sampledKills(calls, undisturbed.ioWrites, sampleDivisor)) {
        const world = begin();
        world.crashAt({ at, when });
        expect(await world.run(6 * HOUR, () => isComplete(world)), `complete after ${at}`).to.equal(true);
        expect(rebooted(world).toSorted(), `rebooted after ${at}`).to.deep.equal(NODES);
        expect(world.proxmox.power.starts, `started after ${at}`).to.deep.equal([BOUND]);
        expect(world.proxmox.guests.get(BOUND)?.status).to.equal('running');
        expectNoHarm(world);
      }
    }).timeout(1_200_000);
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
  async function callsAtGates(world: PolicyWorld): Promise<readonly number[]> {
    const calls: number[] = [];
    let last = { gate: 'null', ioCalls: 0 };
    await passGates(world, () => {
      const gate = JSON.stringify(world.maintenance().status?.gate ?? null);
      if (gate !== last.gate) for (let at = last.ioCalls + 1; at <= world.ioCalls; at += 1) calls.push(at);
      last = { gate, ioCalls: world.ioCalls };
    });
    return calls;
  }

  it('waits once at each gate, and reboots each node between its two gates @sampled', async () => {
    const undisturbed = begin(GATED);
    const calls = await callsAtGates(undisturbed);
    expect(calls.length).to.be.above(40);
    for (const at of sampledKills(calls, undisturbed.ioWrites, 5)) {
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
    it(`reboots no node if the first gate ends in the state ${outcome} @sampled`, async () => {
      async function reachOutcome(world: PolicyWorld): Promise<boolean> {
        return await world.run(HOUR, () => {
          if (outcome === 'Failed') answerGate(world, 'Fail');
          return world.maintenance().status?.gate?.state === outcome;
        });
      }
      const spec = { ...GATED, timeouts: { gate: '3m' } };
      const undisturbed = begin(spec);
      await reachOutcome(undisturbed);
      for (const at of sampledKills(callsUpTo(undisturbed.ioCalls), undisturbed.ioWrites, 2)) {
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
