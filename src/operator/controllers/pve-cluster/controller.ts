import { type Controller, PROBE_DEADLINE } from '../shared/manager.ts';
import type { Services } from '../shared/services.ts';
import { enqueueOnClusterChange } from '../shared/triggers.ts';
import { reconcileCluster } from './cluster-reconciler.ts';

/** Wires the controller that connects to each PveCluster and probes it. */
export function createClusterController(services: Services): Controller {
  const queue = services.createQueue('pvecluster');
  enqueueOnClusterChange(queue, services);
  return {
    name: 'pvecluster',
    queue,
    deadline: PROBE_DEADLINE,
    waitsForPeers: false,
    reconcile: (key, context) => reconcileCluster(key, context, services),
    close: () => services.connections.closeAll(),
  };
}
