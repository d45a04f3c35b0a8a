import type { MaintainedNode } from '../api/generated/node-maintenance.ts';
import { objectKey } from '../kubernetes/client/kubernetes-object.ts';
import type { StoredMaintenance } from '../resources/kinds.ts';
import { heldNodes } from './held-nodes.ts';

/** What the operator knows about a cluster without a request. If it changes, a policy's status is outdated. */
export interface Situation {
  /** The nodes that the last probe found offline. */
  readonly offlineNodes: readonly string[];
  readonly maintenanceSteps: readonly string[];
}

const AT_REST: readonly MaintainedNode['state'][] = ['Waiting', 'Done'];

/**
 * Returns a line for each node that a maintenance is working on. The lines change with each step, but not with
 * its progress, nor when a maintenance that has nothing to do comes or goes.
 */
export function maintenanceSteps(maintenances: readonly StoredMaintenance[]): readonly string[] {
  const steps = maintenances.flatMap((maintenance) => {
    const { nodes = [], node: active } = maintenance.status ?? {};
    const held = heldNodes([maintenance]).map(({ name }) => name);
    return nodes
      .filter(({ name, state }) => name === active || !AT_REST.includes(state))
      .map(({ name, state }) =>
        [objectKey(maintenance), name, state, name === active, held.includes(name)].join(),
      );
  });
  return steps.toSorted();
}
