import { type Controller, createQueue, type Manager, PROBE_DEADLINE } from '../shared/manager.ts';
import { createMarkSweeper } from './abandoned-marks.ts';
import { reconcileKubernetesNodes } from './nodes-reconciler.ts';

/**
 * The queue key of the periodic cleanup that uncordons abandoned nodes. Its namespace part is empty, so it
 * cannot collide with a PveCluster's key.
 */
const SWEEP_KEY = '/sweep';

/**
 * Wires the controller that matches Kubernetes nodes with guests. It has no metrics, because its failures
 * appear in the PveCluster's status.
 */
export function createKubernetesNodesController(manager: Manager): Controller {
  const { dependencies, caches, maintenanceMemories, nodeAccess } = manager;
  const queue = createQueue(manager);
  dependencies.clusters.directory.onChange(queue.add);
  const options = { ...dependencies, nodeAccess };
  const sweepMarks = createMarkSweeper({
    ...options,
    isRebooting: (key) => maintenanceMemories.needCluster(key, dependencies.clock.now()),
    knowsMaintenances: () => caches.maintenances.problem() === undefined,
  });
  queue.add(SWEEP_KEY);
  return {
    name: 'kubernetesnodes',
    queue,
    deadline: PROBE_DEADLINE,
    waitsForPeers: true,
    reconcile: (key, context) =>
      key === SWEEP_KEY ? sweepMarks(context) : reconcileKubernetesNodes(key, context, options),
    async close() {
      for (const connection of nodeAccess.connections()) await connection.close();
    },
  };
}
