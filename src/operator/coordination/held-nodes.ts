import { findCondition } from '../../api/condition-updates.ts';
import { keepsNodeEmpty } from '../../api/maintenance-actions.ts';
import { isInMaintenance } from '../../api/node-states.ts';
import { isSuspended } from '../../api/suspension.ts';
import { objectKey } from '../../kubernetes/client/kubernetes-object.ts';
import { hasGuests } from '../../maintenance/drain/node-facts.ts';
import { type HeldNode, nodesHeldBy, nodesHeldByCommands } from '../../maintenance/state/held-nodes.ts';
import { activeNode, entryOf } from '../../maintenance/state/node-entries.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import type { StoredMaintenance } from '../../resources/kinds.ts';
import { mayWork } from './cluster-locks.ts';

/**
 * Returns the nodes that policies leave alone. A drain that was restored without its status has to begin again, so a
 * waiting drain holds its node already if that is empty, even outside its windows, or if the drain is next. A node whose
 * drain is blocked is still balanced.
 */
export function nodesHeldFromPolicies(
  maintenances: readonly StoredMaintenance[],
  inventory: Inventory,
  now: number,
): readonly HeldNode[] {
  const held = heldNodes(maintenances);
  const isClusterFree = held.length === 0 && nodesHeldByCommands(inventory).length === 0;
  const awaited = waitingDrains(maintenances, now).filter(
    ({ name, isDue, isBlocked }) => isEmpty(name, inventory) || (isDue && !isBlocked && isClusterFree),
  );
  return [...awaited, ...held];
}

/**
 * Returns the nodes for which a maintenance waits. A due drain of an empty node goes first, because it may be a restored
 * one. It cannot overtake a maintenance that is at work or has only empty nodes, or the two would wait for each other.
 */
export function nodesHeldFromMaintenance(
  own: StoredMaintenance,
  others: readonly StoredMaintenance[],
  inventory: Inventory,
  now: number,
): readonly HeldNode[] {
  const isAtWork = activeNode(own.status ?? {}) !== undefined || nodesHeldBy(own).length > 0;
  if (isAtWork || own.spec.nodes.every((name) => isEmpty(name, inventory))) return heldNodes(others);
  const due = waitingDrains(others, now).filter(({ name, isDue }) => isDue && isEmpty(name, inventory));
  return [...heldNodes(others), ...due];
}

function heldNodes(maintenances: readonly StoredMaintenance[]): readonly HeldNode[] {
  return maintenances.flatMap((each) => nodesHeldBy(each).map((name) => heldBy(each, name)));
}

function heldBy(maintenance: StoredMaintenance, name: string): HeldNode {
  return { name, holder: `NodeMaintenance '${objectKey(maintenance)}'` };
}

/** Returns the nodes of the drains that have not begun. A drain is blocked unless it only waits for another maintenance. */
function waitingDrains(maintenances: readonly StoredMaintenance[], now: number) {
  return maintenances
    .filter((each) => keepsNodeEmpty(each.spec.action))
    .filter((drain) => !isSuspended(drain) && drain.metadata.deletionTimestamp === undefined)
    .flatMap((drain) =>
      drain.spec.nodes.flatMap((name) => {
        const { state = 'Waiting', reason = 'ClusterHeld' } = entryOf(drain.status ?? {}, name) ?? {};
        const isStalled = findCondition(drain.status?.conditions, 'Stalled')?.status === 'True';
        const isBlocked = isStalled || reason !== 'ClusterHeld';
        return state === 'Waiting' ? [{ ...heldBy(drain, name), isBlocked, isDue: mayWork(drain, now) }] : [];
      }),
    );
}

/** Whether a node is up, and has no guests. */
function isEmpty(name: string, inventory: Inventory): boolean {
  const isUp = inventory.cluster.nodes.some((node) => node.name === name && node.availability !== 'Offline');
  return isUp && !hasGuests(name, inventory);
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
    const held = nodesHeldBy(maintenance);
    return nodes
      .filter((node) => node.name === active || isInMaintenance(node))
      .map(({ name, state }) =>
        [objectKey(maintenance), name, state, name === active, held.includes(name)].join(),
      );
  });
  return steps.toSorted();
}
