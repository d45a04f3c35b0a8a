// @extended: It is slow.

import { expect } from 'chai';
import fc from 'fast-check';
import { findCondition } from '../../../src/api/condition-updates.ts';
import type { StoredMaintenance } from '../../../src/resources/kinds.ts';
import { BOUND, boundWorld, HOUR, MINUTE, PVE1 } from '../../support/maintenance/recovery-world.ts';
import {
  addKubernetesNode,
  addOtherCluster,
  addPod,
  cordonedNodes,
  runKubelets,
} from '../../support/policies/kubernetes-nodes.ts';
import { expectNoHarm, rebooted, stateOf } from '../../support/policies/maintenance-assertions.ts';
import { checkpointData, reportedProblem } from '../../support/policies/own-namespace.ts';
import { sampledRuns } from '../../support/properties/searches.ts';

const deletions = fc.record({
  state: fc.constantFrom('Draining', 'Drained', 'Rebooting', 'Settling'),
  /** How long after the node has reached that state the maintenance is deleted. */
  delayMs: fc.constantFrom(0, 15_000, 6 * MINUTE),
  isNamespaced: fc.boolean(),
  mayLock: fc.boolean(),
  deletesCluster: fc.boolean(),
  bootMs: fc.constantFrom(2 * MINUTE, 40 * MINUTE),
  /** The call after the deletion at which the operator is killed. */
  crashAt: fc.option(fc.integer({ min: 1, max: 20 }), { nil: undefined }),
});
type Deletion = typeof deletions extends fc.Arbitrary<infer T> ? T : never;

/** The finalizer keeps the object, but the operator can neither start the guest nor remove the cordon. */
const LOSES_ALL_ACCESS: Deletion = {
  state: 'Rebooting',
  delayMs: 0,
  isNamespaced: false,
  mayLock: false,
  deletesCluster: true,
  bootMs: 2 * MINUTE,
  crashAt: 1,
};

async function deleteMaintenance(deletion: Deletion): Promise<void> {
  const world = Object.assign(boundWorld(), { isNamespaced: deletion.isNamespaced });
  const { proxmox } = world;
  Object.assign(proxmox.power, { mayLock: deletion.mayLock, bootMs: deletion.bootMs });
  const { client } = addOtherCluster(world);
  addKubernetesNode(client, 'worker-1', BOUND);
  addPod(client, 'web', 'worker-1');
  const run = (milliseconds: number, isDone = () => false) =>
    world.run(milliseconds, () => {
      runKubelets(world, client);
      return isDone();
    });
  world.maintain(PVE1);
  expect(await run(2 * HOUR, () => stateOf(world, 'pve1') === deletion.state)).to.equal(true);
  await run(deletion.delayMs);
  const reboots = rebooted(world).length;
  world.removeMaintenance();
  if (deletion.deletesCluster) world.api.remove('PveCluster', 'lab/lab');
  if (deletion.crashAt !== undefined) {
    world.crashAt({ at: deletion.crashAt, when: 'After' });
    // A restarted operator has no connection for a deleted PveCluster.
    if (deletion.deletesCluster) world.removeCluster();
  }
  await run(HOUR);

  const [object] = world.api.all<StoredMaintenance>('NodeMaintenance');
  const report =
    findCondition(object?.status?.conditions, 'Stalled')?.message ?? reportedProblem(world.ownApi);
  if (proxmox.guests.get(BOUND)?.status !== 'running') expect(report).to.include('--vms 900');
  if (proxmox.power.lock !== undefined) expect(report).to.include('pvesh delete /pools/pve-cslb-reboot');
  if (cordonedNodes(client).length > 0) expect(report).to.include('kubectl uncordon worker-1');
  if (!deletion.deletesCluster || deletion.crashAt === undefined)
    expect([object, checkpointData(world.ownApi)]).to.deep.equal([undefined, {}]);
  expect(rebooted(world)).to.have.length(reboots);
  expectNoHarm(world);
}

describe('a maintenance that is deleted at any time', () => {
  it('releases its lock, uncordons its Nodes and starts its guests, or else reports the commands that do so @sampled', () =>
    fc.assert(fc.asyncProperty(deletions, deleteMaintenance), {
      ...sampledRuns(40),
      examples: [[LOSES_ALL_ACCESS]],
    }));
});
