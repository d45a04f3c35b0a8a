// @extended: It is slow.

import { expect } from 'chai';
import type { ScenarioDocument } from '../../simulator/scenario/document.ts';
import { NODE_MAINTENANCES } from '../../src/resources/kinds.ts';
import { openLab } from '../support/lab/lab.ts';
import { nodeMaintenance } from '../support/lab/lab-objects.ts';
import { rebootCluster } from '../support/maintenance/reboot-cluster.ts';
import { waitFor } from '../support/processes/wait-for.ts';

const GUESTS_PER_NODE = 3;

/**
 * Returns a reduced cluster. test/integration/maintenance/rolling-reboot.test.ts covers all 60 guests with an
 * in-memory API server.
 */
function smallCluster(morePrivileges: readonly string[]): ScenarioDocument {
  const { guests = [], ...cluster } = rebootCluster({}, morePrivileges);
  return { ...cluster, guests: guests.filter(({ vmid }) => vmid % 100 < GUESTS_PER_NODE) };
}

describe('the operator that reboots nodes', () => {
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
