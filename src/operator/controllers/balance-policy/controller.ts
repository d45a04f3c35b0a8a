import { objectKey } from '../../../kubernetes/client/kubernetes-object.ts';
import { clusterKeyOf } from '../../../resources/kinds.ts';
import { type Controller, PLANNING_DEADLINE } from '../shared/manager.ts';
import type { Services } from '../shared/services.ts';
import { enqueueOnDependentChange } from '../shared/triggers.ts';
import { reconcilePolicy } from './policy-reconciler.ts';

/** Wires the controller that evaluates each BalancePolicy and executes its plans. */
export function createPolicyController(services: Services): Controller {
  const { caches } = services;
  const queue = services.createQueue('balancepolicy', caches.policies);
  enqueueOnDependentChange(queue, caches.policies, services);
  const identityOf = (clusterKey: string) => {
    const state = services.clusters.directory.get(clusterKey);
    return state?.kind === 'Ready' ? state.identity : undefined;
  };
  // A maintenance's step may end a policy's wait, also through another PveCluster for the same physical cluster.
  services.maintenanceListeners.add((clusterKey) => {
    const identity = identityOf(clusterKey);
    if (identity === undefined) return;
    for (const policy of caches.policies.list()) {
      if (identityOf(clusterKeyOf(policy)) === identity) queue.add(objectKey(policy));
    }
  });
  return {
    name: 'balancepolicy',
    queue,
    deadline: PLANNING_DEADLINE,
    waitsForPeers: true,
    reconcile: (key, context) => reconcilePolicy(key, context, services),
    close: () => services.reports.untilIdle(),
  };
}
