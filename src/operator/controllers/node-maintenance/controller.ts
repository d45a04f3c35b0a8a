import { isDeepStrictEqual } from 'node:util';
import { objectKey } from '../../../kubernetes/client/kubernetes-object.ts';
import { isOperatorError } from '../../../lib/errors.ts';
import { WAITING_POLL_MS } from '../../../maintenance/state/maintenance-context.ts';
import { clusterKeyOf } from '../../../resources/kinds.ts';
import { maintenanceSteps } from '../../coordination/held-nodes.ts';
import { adoptOrphan } from '../../maintenance-lifecycle/follow-orphan.ts';
import { handOverMaintenances } from '../../maintenance-lifecycle/hand-over.ts';
import { type Controller, PLANNING_DEADLINE } from '../shared/manager.ts';
import type { Services } from '../shared/services.ts';
import { enqueueOnDependentChange } from '../shared/triggers.ts';
import { createDraftCollector } from './left-drafts.ts';
import { reconcileMaintenance } from './maintenance-reconciler.ts';

/** Wires the controller that drains and reboots the nodes of each NodeMaintenance. */
export function createMaintenanceController(services: Services): Controller {
  const { caches, checkpoints, logger } = services;
  const queue = services.createQueue('nodemaintenance', caches.maintenances);
  enqueueOnDependentChange(queue, caches.maintenances, services);
  checkpoints.onChange(queue.add);
  // A policy's new settings may end a stall that is seldom checked. The delay lets the rest of their commit arrive.
  caches.policies.onChange((change) => {
    const { generation } = change.object.metadata;
    if (change.kind === 'Updated' && change.previous.metadata.generation === generation) return;
    for (const maintenance of caches.maintenances.list())
      if (clusterKeyOf(maintenance) === clusterKeyOf(change.object))
        queue.addAfter(objectKey(maintenance), WAITING_POLL_MS);
  });
  const notifyStep = createStepNotifier(services);
  const collectDraft = createDraftCollector(services, queue);

  /**
   * The UIDs of the PveClusters that have already been checked for an unfinished node reboot. A previous
   * operator process may have left such a reboot behind.
   */
  const checkedClusters = new Set<string>();
  services.probeListeners.add(async (cluster, signal) => {
    if (checkedClusters.has(cluster.uid) || caches.maintenances.problem() !== undefined) return;
    try {
      const orphan = await adoptOrphan(cluster, services, signal);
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
    async reconcile(key, context) {
      await collectDraft(key, context);
      return await reconcileMaintenance(key, context, services).finally(() => notifyStep(key));
    },
    finish: () => handOverMaintenances(services, logger),
  };
}

/**
 * Returns a function to call after each reconcile of a maintenance, which runs the `maintenanceListeners` if it has taken a
 * step. A watch event would not do: it can arrive before the response from which the operator remembers a status.
 */
function createStepNotifier(services: Services): (key: string) => void {
  const { caches, maintenanceScratches, maintenanceListeners } = services;
  const working = new Map<string, { readonly clusterKey: string; readonly steps: readonly string[] }>();
  return (key) => {
    const cached = caches.maintenances.get(key);
    const before = working.get(key);
    const steps = maintenanceSteps(maintenanceScratches.known(cached ? [cached] : []));
    const clusterKey = cached ? clusterKeyOf(cached) : before?.clusterKey;
    if (clusterKey === undefined || isDeepStrictEqual(steps, before?.steps ?? [])) return;
    if (steps.length === 0) working.delete(key);
    else working.set(key, { clusterKey, steps });
    for (const listener of maintenanceListeners) listener(clusterKey);
  };
}
