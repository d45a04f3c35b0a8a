import { isOperatorError } from '../../lib/errors.ts';
import { handOverMaintenances } from '../../maintenance/hand-over.ts';
import { adoptOrphan } from '../../maintenance/reboot/orphaned-reboot.ts';
import { type Controller, createQueue, type Manager, PLANNING_DEADLINE } from '../shared/manager.ts';
import { watchDependents } from '../shared/triggers.ts';
import { reconcileMaintenance } from './maintenance-reconciler.ts';

/** Wires the controller that drains and reboots the nodes of each NodeMaintenance. */
export function createMaintenanceController(manager: Manager): Controller {
  const { dependencies, caches, maintenanceMemories, nodeAccess } = manager;
  const { checkpoints, logger } = manager.options;
  const queue = createQueue(manager, 'nodemaintenance', caches.maintenances);
  watchDependents(queue, caches.maintenances, caches.clusters, dependencies.clusters.directory);
  const isNamespaced = manager.options.namespaces.length > 0;
  const options = { ...dependencies, maintenanceMemories, checkpoints, isNamespaced, nodeAccess };
  checkpoints.onChange(queue.add);

  /**
   * The UIDs of the PveClusters that have already been checked for an unfinished node reboot. A previous
   * operator process may have left such a reboot behind.
   */
  const checkedClusters = new Set<string>();
  manager.probeHooks.add(async (cluster, signal) => {
    if (checkedClusters.has(cluster.uid) || caches.maintenances.problem() !== undefined) return;
    try {
      const orphan = await adoptOrphan(cluster, options, signal);
      checkedClusters.add(cluster.uid);
      if (orphan !== undefined) queue.add(orphan);
    } catch (error) {
      // Ignore expected errors, because the next probe of the PveCluster repeats the check.
      if (!isOperatorError(error)) throw error;
    }
  });

  return {
    name: 'nodemaintenance',
    queue,
    deadline: PLANNING_DEADLINE,
    waitsForPeers: true,
    reconcile: (key, context) => reconcileMaintenance(key, context, options),
    finish: () => handOverMaintenances(options, logger),
  };
}
