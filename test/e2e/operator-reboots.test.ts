// @extended: It is slow.

import { expect } from 'chai';
import type { ScenarioDocument } from '../../simulator/scenario/document.ts';
import { NODE_MAINTENANCES, type StoredMaintenance } from '../../src/resources/kinds.ts';
import { createTestNamespace, sharedControlPlane } from '../support/control-plane/shared-control-plane.ts';
import { installCrds } from '../support/crds/install-crds.ts';
import { connectAsAdmin } from '../support/crds/widget-crd.ts';
import { openLab } from '../support/lab/lab.ts';
import { nodeMaintenance } from '../support/lab/lab-objects.ts';
import { NEW_KERNEL, rebootCluster } from '../support/maintenance/reboot-cluster.ts';
import { waitFor } from '../support/processes/wait-for.ts';
import { openScenarioWorld } from '../support/scenarios/scenario-world.ts';

const HOUR_MS = 3_600_000;
const GUESTS_PER_NODE = 3;

/**
 * Returns a reduced cluster. test/integration/maintenance/rolling-reboot.test.ts covers all 60 guests with an
 * in-memory API server.
 */
function smallCluster(morePrivileges: readonly string[] = []): ScenarioDocument {
  const { guests = [], ...cluster } = rebootCluster({}, morePrivileges);
  return { ...cluster, guests: guests.filter(({ vmid }) => vmid % 100 < GUESTS_PER_NODE) };
}

describe('the operator that reboots nodes', () => {
  it('reboots each of five nodes once, although it is killed after each reboot request', async () => {
    const controlPlane = await sharedControlPlane();
    await installCrds(controlPlane);
    const { client, kubeConfig } = connectAsAdmin(controlPlane);
    const namespace = await createTestNamespace('reboots');
    const file = {
      ...{ title: '', steps: [], expect: { tasks: [], history: [] } },
      ...{ policies: {}, maintenances: { kernel: {} } },
    };
    const world = await openScenarioWorld(file, {
      controlPlane,
      client,
      namespace,
      document: smallCluster(),
    });
    try {
      world.startOperator();
      const { cluster } = world.simulator();
      const latest = () =>
        world.states.findLast(({ object }) => object.kind === 'NodeMaintenance')?.object as
          | StoredMaintenance
          | undefined;
      for (let node = 1; node <= 5; node += 1) {
        const isAskedFor = () => cluster.tasks().filter(({ type }) => type === 'stopall').length >= node;
        expect(await world.pass(2 * HOUR_MS, isAskedFor), `node ${node}`).to.equal(true);
        world.operators.at(-1)?.kill();
        world.startOperator();
      }
      const isComplete = () =>
        latest()?.status?.conditions?.some(({ type, status }) => type === 'Complete' && status === 'True') ===
        true;
      expect(await world.pass(2 * HOUR_MS, isComplete)).to.equal(true);
      expect(cluster.violations()).to.deep.equal([]);
      expect(cluster.nodes().map(({ boots, kernel }) => [boots, kernel])).to.deep.equal(
        Array.from({ length: 5 }, () => [1, NEW_KERNEL]),
      );
      expect(cluster.guests().filter(({ status }) => status === 'running')).to.have.lengthOf(
        5 * GUESTS_PER_NODE,
      );
    } finally {
      await world.close();
      await kubeConfig.close();
    }
  }).timeout(1_800_000);

  for (const [title, act, end] of [
    ['completes the maintenance', [], '--for=condition=Complete'],
    ['finishes the current reboot of a deleted maintenance', ['delete', '--wait=false'], '--for=delete'],
  ] as const) {
    it(`${title} and releases the lock, although its process was killed after the reboot request`, async () => {
      const lab = await openLab('reboots-process');
      try {
        const pve = await lab.addCluster('lab', smallCluster(['Pool.Allocate']));
        const operator = lab.startOperator();
        await lab.create(NODE_MAINTENANCES, nodeMaintenance(lab.named('kernel'), { nodes: ['pve4'] }));
        const isDown = () => pve.simulator.cluster.nodes().some(({ online }) => !online);
        await waitFor('the node is down', isDown, Boolean);
        await operator.kill();
        if (act.length > 0) await lab.kubectl([...act, 'nmaint/kernel']);
        lab.startOperator();
        // Skip ahead until the node has been up for some minutes.
        pve.clock.leap(120_000);
        await waitFor('the node is up', isDown, (down) => !down);
        pve.clock.leap(360_000);
        // kubectl fails on timeout, and prints nothing if the object is already gone.
        await lab.kubectl(['wait', end, 'nmaint/kernel', '--timeout=120s']);
        expect(pve.simulator.cluster.violations()).to.deep.equal([]);
        const writes = await waitFor('the lock is released', pve.otherWrites, (all) =>
          all.includes('DELETE /pools'),
        );
        expect(writes).to.deep.equal([
          'POST /pools',
          'PUT /pools',
          'POST /nodes/pve4/status',
          'DELETE /pools',
        ]);
      } finally {
        await lab.close();
      }
    }).timeout(1_800_000);
  }
});
