import { expect } from 'chai';
import { callsUpTo } from '../../../../support/policies/killable-calls.ts';
import {
  expectConsistentRecord,
  history,
  inFlight,
  isBalanced,
  messageOf,
} from '../../../../support/policies/policy-assertions.ts';
import { createPolicyWorld, type PolicyWorld } from '../../../../support/policies/policy-world.ts';
import { sampled, sampledMoments } from '../../../../support/properties/searches.ts';

const HOUR_MS = 3_600_000;

function begin(): PolicyWorld {
  const world = createPolicyWorld();
  world.apply('lab', { spec: { interval: '1m', tolerance: '50%' } });
  return world;
}

async function runToTheEnd(world: PolicyWorld): Promise<boolean> {
  return await world.run(HOUR_MS, () => isBalanced(world) && inFlight(world).length === 0);
}

async function undisturbed() {
  const world = begin();
  const balanced = await runToTheEnd(world);
  expect(balanced).to.equal(true);
  expectConsistentRecord(world);
  return { calls: world.ioCalls, writes: world.ioWrites, tasks: world.proxmox.tasks.length };
}

describe('an operator that is interrupted while it balances', () => {
  it('neither loses nor repeats a migration if it is killed after any one call @sampled', async () => {
    const { calls, writes } = await undisturbed();
    for (const at of sampled(callsUpTo(calls), (call) => writes.has(call) || call % 10 === 0)) {
      const world = begin();
      world.crashAt({ at, when: 'After' });
      const balanced = await runToTheEnd(world);
      expect(balanced, `balanced after a crash at ${at}`).to.equal(true);
      expectConsistentRecord(world);
      const unstarted = history(world).filter(({ outcome }) => outcome === 'NotStarted');
      const others = history(world).filter(
        ({ outcome }) => outcome !== 'NotStarted' && outcome !== 'Succeeded',
      );
      expect(unstarted.length, `not started, crash at ${at}`).to.be.at.most(1);
      expect(others, `crash at ${at}`).to.deep.equal([]);
      expect(history(world)).to.have.lengthOf(world.proxmox.tasks.length + unstarted.length);
      expect(world.proxmox.requests).to.have.lengthOf.at.most(world.proxmox.tasks.length + unstarted.length);
    }
  });

  it('neither loses nor repeats a migration if a reconcile times out at any one call, and reports the timeout @extended @sampled', async () => {
    const { calls } = await undisturbed();
    let told = 0;
    const moments = sampledMoments(1, calls + 1, 1);
    for (const at of moments) {
      const world = begin();
      world.crashAt({ at, when: 'Late' });
      const isTold = () =>
        messageOf(world, 'Ready') === 'The time was up. The work resumes by itself once this clears.';
      if (await world.run(HOUR_MS, () => isTold() || (isBalanced(world) && inFlight(world).length === 0))) {
        told += isTold() ? 1 : 0;
      }
      expect(await runToTheEnd(world), `balanced after the time was up at ${at}`).to.equal(true);
      expectConsistentRecord(world);
      expect(history(world).map(({ outcome }) => outcome)).to.deep.equal(
        world.proxmox.tasks.map(() => 'Succeeded'),
      );
      expect(world.proxmox.requests).to.have.lengthOf(world.proxmox.tasks.length);
    }
    expect(told).to.be.greaterThan(moments.length / 4);
  });

  it('neither loses nor repeats a migration if it is killed again during its recovery @extended @sampled', async () => {
    const { calls } = await undisturbed();
    for (const at of sampledMoments(1, calls + 1, 3)) {
      const world = begin();
      world.crashAt({ at, when: 'After' });
      await world.run(HOUR_MS, () => world.ioCalls >= at);
      for (const next of [2, 3, 5, 8, 13]) {
        world.crashAt({ at: next, when: next % 2 === 0 ? 'After' : 'Before' });
        const from = world.ioCalls;
        await world.run(HOUR_MS, () => world.ioCalls >= from + next);
      }
      expect(await runToTheEnd(world), `balanced after crashes from ${at} on`).to.equal(true);
      expectConsistentRecord(world);
    }
  });
});
