// @search: It is slow, and test/integration/maintenance/rolling-reboot.test.ts covers the same steps within one process.

import { expect } from 'chai';
import { NODE_MAINTENANCES } from '../../src/resources/kinds.ts';
import { openLab } from '../support/lab/lab.ts';
import { nodeMaintenance } from '../support/lab/lab-objects.ts';
import { ordinaryCluster, vm } from '../support/maintenance/ordinary-clusters.ts';
import { waitFor } from '../support/processes/wait-for.ts';

describe('the operator that reboots nodes', () => {
  it('finishes the current reboot of a deleted maintenance and releases the lock, although its process was killed after the reboot request', async () => {
    const lab = await openLab('reboots-process');
    try {
      const pve = await lab.addCluster('lab', ordinaryCluster([vm(100, 'pve2', 4)], { judge: {} }));
      const operator = lab.startOperator();
      await lab.create(
        NODE_MAINTENANCES,
        nodeMaintenance(lab.named('kernel'), { nodes: ['pve2'], onlyIf: 'Always' }),
      );
      const isDown = () => pve.simulator.cluster.nodes().some(({ online }) => !online);
      await waitFor('the node is down', isDown, Boolean);
      await operator.kill();
      await lab.kubectl(['delete', '--wait=false', 'nmaint/kernel']);
      lab.startOperator();
      // Skip ahead until the node has been up for some minutes.
      pve.clock.leap(120_000);
      await waitFor('the node is up', isDown, (down) => !down);
      pve.clock.leap(360_000);
      // kubectl fails on timeout, and prints nothing if the object is already gone.
      await lab.kubectl(['wait', '--for=delete', 'nmaint/kernel', '--timeout=120s']);
      expect(pve.simulator.cluster.violations()).to.deep.equal([]);
      const writes = await waitFor('the lock is released', pve.otherWrites, (all) =>
        all.includes('DELETE /pools'),
      );
      expect(writes).to.deep.equal(['POST /pools', 'PUT /pools', 'POST /nodes/pve2/status', 'DELETE /pools']);
    } finally {
      await lab.close();
    }
  }).timeout(1_800_000);
});
