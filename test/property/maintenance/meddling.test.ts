// @extended: It is slow.

import { expect } from 'chai';
import fc from 'fast-check';
import { failedGate } from '../../../src/api/gates.ts';
import { RETRY_NODES } from '../../../src/api/resource.ts';
import { annotateMaintenance, answerGate } from '../../support/maintenance/gate-answers.ts';
import {
  addBoundGuest,
  expectRunningOrNamed,
  meddle,
  meddling,
} from '../../support/maintenance/meddling-person.ts';
import { isComplete, stateOf } from '../../support/policies/maintenance-assertions.ts';
import { createPolicyWorld, type PolicyWorld } from '../../support/policies/policy-world.ts';
import { sampledRuns } from '../../support/properties/searches.ts';

const HOUR = 3_600_000;
const NODES = ['pve3', 'pve5'];
const SPEC = {
  nodes: NODES,
  guestsThatCannotMove: 'Shutdown',
  afterwards: 'Return',
  gates: ['BeforeReboot', 'AfterReboot'],
};

function begin(): PolicyWorld {
  const world = createPolicyWorld();
  addBoundGuest(world.proxmox, 900, 'pve3');
  for (const node of NODES) world.proxmox.power.kernels.set(node, ['6.14.8-1-pve', '6.14.11-2-pve']);
  world.maintain(SPEC);
  return world;
}

/** Passes each gate until the maintenance is complete or `isDue`. Returns the gates, such as `AfterReboot pve3`. */
async function passGates(world: PolicyWorld, isDue = () => false): Promise<readonly string[]> {
  const passed: string[] = [];
  await world.run(4 * HOUR, () => {
    if (isDue()) return true;
    // A gate times out while the person is away for a month.
    const failed = failedGate(world.maintenance().status);
    if (failed && world.maintenance().metadata.annotations?.[RETRY_NODES] !== failed.id)
      annotateMaintenance(world, RETRY_NODES, failed.id);
    const gate = answerGate(world, 'Pass');
    if (gate) passed.push(`${gate.name} ${gate.node}`);
    return isComplete(world);
  });
  return passed;
}

describe('a rolling reboot in which a person steps in', () => {
  it('leaves every guest running and brings each node to its second gate, wherever the operator was killed @sampled', async () => {
    const undisturbed = begin();
    await passGates(undisturbed);
    const anyCall = fc.noBias(fc.integer({ min: 1, max: undisturbed.ioCalls }));
    await fc.assert(
      fc.asyncProperty(anyCall, meddling, async (at, acts) => {
        const world = begin();
        world.crashAt({ at, when: 'After' });
        const before = await passGates(world, () => world.ioCalls >= at);
        await meddle(world, world.maintenance().status ?? {}, acts);
        const after = await passGates(world);
        const text = JSON.stringify(world.maintenance().status?.conditions);
        expectRunningOrNamed(world.proxmox, isComplete(world), text);
        expect(isComplete(world), text).to.equal(true);
        expect([...before, ...after]).to.include.members(NODES.map((node) => `AfterReboot ${node}`));
        expect(world.violations).to.deep.equal([]);
      }),
      { ...sampledRuns(20), endOnFailure: true },
    );
  });

  it('starts the guests of a node that is rebooted after a suspension has given it back', async () => {
    const world = begin();
    await passGates(world, () => stateOf(world, 'pve3') === 'Draining');
    world.maintain({ ...SPEC, suspend: true });
    expect(await world.run(HOUR, () => stateOf(world, 'pve3') === 'Waiting')).to.equal(true);
    world.proxmox.power.rebootByHand('pve3');
    expect(await passGates(world, () => stateOf(world, 'pve3') === 'Done')).to.deep.equal([
      'AfterReboot pve3',
    ]);
    expect(world.proxmox.power.starts).to.deep.equal([900]);
  });
});
