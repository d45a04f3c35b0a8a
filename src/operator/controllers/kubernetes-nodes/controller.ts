import { type Controller, PROBE_DEADLINE } from '../shared/manager.ts';
import type { Services } from '../shared/services.ts';
import { createMarkSweeper } from './abandoned-marks.ts';
import { reconcileKubernetesNodes } from './nodes-reconciler.ts';

/**
 * The queue key of the periodic cleanup that uncordons abandoned nodes. Its namespace part is empty, so it
 * cannot collide with a PveCluster's key.
 */
export const SWEEP_KEY = '/sweep';

/** Wires the controller that matches Kubernetes nodes with guests. */
export function createKubernetesNodesController(services: Services): Controller {
  const queue = services.createQueue();
  services.clusters.directory.onChange(queue.add);
  const sweepMarks = createMarkSweeper(services);
  queue.add(SWEEP_KEY);
  return {
    name: 'kubernetesnodes',
    queue,
    deadline: PROBE_DEADLINE,
    waitsForPeers: true,
    reconcile: (key, context) =>
      key === SWEEP_KEY ? sweepMarks(context) : reconcileKubernetesNodes(key, context, services),
    async close() {
      for (const connection of services.nodeAccess.connections()) await connection.close();
    },
  };
}
