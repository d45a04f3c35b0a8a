import { objectKey } from '../../kubernetes/client/kubernetes-object.ts';
import { findNodes } from '../../kubernetes-nodes/discovery/find-nodes.ts';
import { nodesStatus } from '../../kubernetes-nodes/discovery/nodes-status.ts';
import { createConnections } from '../shared/connections.ts';
import { type Controller, PROBE_DEADLINE } from '../shared/manager.ts';
import type { Services } from '../shared/services.ts';
import { watchClusters } from '../shared/triggers.ts';
import { type ClusterReconcilerOptions, reconcileCluster } from './cluster-reconciler.ts';

/** Wires the controller that connects to each PveCluster and probes it. */
export function createClusterController(services: Services): Controller {
  const { caches, maintenanceMemories, probeHooks, clock, kubernetesNodes } = services;
  const queue = services.createQueue('pvecluster');
  const connections = createConnections(services.openProxmox);
  watchClusters(queue, services);
  const options: ClusterReconcilerOptions = {
    ...services,
    connections,
    directory: services.clusters.directory,
    clusters: caches.clusters.list,
    isNeeded: (key) => maintenanceMemories.needCluster(key, clock.now()),
    kubernetesOf: (key) => nodesStatus(kubernetesNodes, key),
    async onProbed(cluster, signal) {
      const key = objectKey({ metadata: cluster });
      // Find out which guests are Kubernetes nodes before any policy plans migrations. A guest must not
      // migrate while its Node is not Ready.
      if (!kubernetesNodes.has(key)) await findNodes(key, cluster.proxmox, services, signal);
      for (const hook of probeHooks) await hook(cluster, signal);
    },
  };
  return {
    name: 'pvecluster',
    queue,
    deadline: PROBE_DEADLINE,
    waitsForPeers: false,
    reconcile: (key, context) => reconcileCluster(key, context, options),
    close: () => connections.closeAll(),
  };
}
