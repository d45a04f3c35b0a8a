import { isInMaintenance } from '../../api/node-states.ts';
import { objectKey } from '../../kubernetes/client/kubernetes-object.ts';
import { type HeldNode, nodesHeldBy } from '../../maintenance/state/held-nodes.ts';
import type { StoredMaintenance } from '../../resources/kinds.ts';

export function heldNodes(maintenances: readonly StoredMaintenance[]): readonly HeldNode[] {
  return maintenances.flatMap((maintenance) =>
    nodesHeldBy(maintenance).map((name) => ({ name, holder: `NodeMaintenance '${objectKey(maintenance)}'` })),
  );
}

/**
 * Returns the node that is being drained or rebooted, or is about to be. Policies start no migration while
 * there is one.
 */
export function activeMaintenanceNode(
  maintenances: readonly StoredMaintenance[],
): { readonly name: string; readonly by: string } | undefined {
  for (const maintenance of maintenances) {
    const name = maintenance.status?.node;
    if (name !== undefined) return { name, by: objectKey(maintenance) };
  }
  return undefined;
}

/**
 * Returns a line for each node that a maintenance is working on. The lines change with each step, but not with
 * its progress, nor when a maintenance that has nothing to do comes or goes.
 */
export function maintenanceSteps(maintenances: readonly StoredMaintenance[]): readonly string[] {
  const steps = maintenances.flatMap((maintenance) => {
    const { nodes = [], node: active } = maintenance.status ?? {};
    const held = heldNodes([maintenance]).map(({ name }) => name);
    return nodes
      .filter((node) => node.name === active || isInMaintenance(node))
      .map(({ name, state }) =>
        [objectKey(maintenance), name, state, name === active, held.includes(name)].join(),
      );
  });
  return steps.toSorted();
}
