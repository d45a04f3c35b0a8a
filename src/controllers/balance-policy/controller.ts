import { createReportWriter } from '../../resources/report-writer.ts';
import { type Controller, createQueue, type Manager, PLANNING_DEADLINE } from '../shared/manager.ts';
import { watchDependents } from '../shared/triggers.ts';
import { reconcilePolicy } from './policy-reconciler.ts';

/** Wires the controller that evaluates each BalancePolicy and executes its plans. */
export function createPolicyController(manager: Manager): Controller {
  const { dependencies, caches } = manager;
  const queue = createQueue(manager, 'balancepolicy', caches.policies);
  watchDependents(queue, caches.policies, caches.clusters, dependencies.clusters.directory);
  const reports = createReportWriter(manager.options);
  const observer = manager.options.observers?.migrations;
  const options = { ...dependencies, reports, ...(observer && { observer }) };
  return {
    name: 'balancepolicy',
    queue,
    deadline: PLANNING_DEADLINE,
    waitsForPeers: true,
    reconcile: (key, context) => reconcilePolicy(key, context, options),
    close: () => reports.idle(),
  };
}
