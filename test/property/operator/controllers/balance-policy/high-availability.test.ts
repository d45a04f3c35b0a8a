// @extended: It is slow.

import { expect } from 'chai';
import { createHaWorld, runToTheEnd } from '../../../../support/policies/ha-worlds.ts';
import { callsUpTo } from '../../../../support/policies/killable-calls.ts';
import {
  expectConsistentRecord,
  isBalanced,
  outcomes,
} from '../../../../support/policies/policy-assertions.ts';
import type { PolicyWorld } from '../../../../support/policies/policy-world.ts';
import { sampledKills, sampledMoments } from '../../../../support/properties/searches.ts';

const SECOND_MS = 1_000;
const MINUTE_MS = 60 * SECOND_MS;
const HOUR_MS = 60 * MINUTE_MS;

function requestsFor(world: PolicyWorld, vmid: number): number {
  return world.proxmox.requests.filter((request) => request.vmid === vmid).length;
}

describe('a guest that HA manages', () => {
  it('is followed to a successful end, whenever the operator restarts during its migration @sampled', async () => {
    for (const at of sampledMoments(500, 70_000, 1_500)) {
      const world = createHaWorld();
      await world.run(at);
      world.restart();
      expect(await world.run(HOUR_MS, () => isBalanced(world)), `restarted at ${at}`).to.equal(true);
      expect(outcomes(world), `restarted at ${at}`).to.deep.equal(['100 Succeeded', '200 Succeeded']);
      expectConsistentRecord(world);
    }
  });

  it('gets only one migrate request, even if the status is wiped while HA has the request @sampled', async () => {
    for (const at of sampledMoments(500, 50_000, 1_500)) {
      const world = createHaWorld();
      await world.run(at);
      world.wipeStatus();
      expect(await world.run(HOUR_MS, () => isBalanced(world)), `wiped at ${at}`).to.equal(true);
      expect(world.violations, `wiped at ${at}`).to.deep.equal([]);
      expect(requestsFor(world, 100), `wiped at ${at}`).to.equal(1);
    }
  });
});

describe('an operator that is killed while it migrates HA guests', () => {
  const crashSpec = { migration: { concurrency: { total: 2, perNode: 1 } } };

  it('neither loses nor repeats a migration, wherever the kill happened @sampled', async () => {
    const undisturbed = createHaWorld(crashSpec);
    expect(await runToTheEnd(undisturbed)).to.equal(true);
    for (const at of sampledKills(callsUpTo(undisturbed.ioCalls), undisturbed.ioWrites)) {
      const world = createHaWorld(crashSpec);
      world.crashAt({ at, when: 'After' });
      expect(await runToTheEnd(world), `balanced after a crash at ${at}`).to.equal(true);
      expectConsistentRecord(world);
      const others = outcomes(world).filter((outcome) => !/ (?:Succeeded|NotStarted)$/.test(outcome));
      expect(others, `crash at ${at}`).to.deep.equal([]);
      expect(outcomes(world).filter((outcome) => outcome.endsWith('Succeeded'))).to.have.lengthOf(2);
    }
  });
});
