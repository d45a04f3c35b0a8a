// @extended: It is slow.

import { expect } from 'chai';
import { expectNoHarm, isComplete, rebooted } from '../../support/policies/maintenance-assertions.ts';
import { createPolicyWorld, type PolicyWorld } from '../../support/policies/policy-world.ts';

const HOUR = 3_600_000;
const NODES = ['pve3', 'pve5'];

/** A guest that cannot leave its node, and that Proxmox does not start with it. */
const BOUND = 900;

function begin(): PolicyWorld {
  const world = createPolicyWorld();
  world.proxmox.addGuest(BOUND, 'pve3');
  world.proxmox.withLocalDisks.add(BOUND);
  world.proxmox.power.mayStop.set(BOUND, 'ByHand');
  world.maintain({ nodes: NODES, onlyIf: 'Always', guestsThatCannotMove: 'Shutdown' });
  return world;
}

async function callsUndisturbed(): Promise<number> {
  const world = begin();
  expect(await world.run(3 * HOUR, () => isComplete(world))).to.equal(true);
  return world.ioCalls;
}

describe('an operator that is killed while it reboots nodes', () => {
  for (const when of ['After', 'Late'] as const) {
    it(`reboots each node and restarts its guests exactly once, whichever call it was killed at (${when.toLowerCase()})`, async () => {
      const calls = await callsUndisturbed();
      // Reconcile timeouts are rare, so only every fifth call is tried.
      for (let at = 1; at <= calls; at += when === 'Late' ? 5 : 1) {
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
