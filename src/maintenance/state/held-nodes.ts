import { GATES, isGateAhead } from '../../api/gates.ts';
import { ACTIONS, endsDrain, isKnownAction } from '../../api/maintenance-actions.ts';
import { traitsOfState } from '../../api/node-states.ts';
import { isSuspended } from '../../api/suspension.ts';
import type { Cluster } from '../../balancing/model/cluster.ts';
import { holdPoolOf, nodeHeldBy } from '../../proxmox/inventory/hold-pools.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import type { Maintenance } from './maintenance.ts';

/** A node that a maintenance has taken out of balancing. */
export interface HeldNode {
  readonly name: string;
  /** The maintenance as messages name it, such as `NodeMaintenance 'lab/kernels'`. */
  readonly holder: string;
  /** A sentence that says how to end the hold. Set for a command's hold, which outlasts the command. */
  readonly howToEnd?: string;
}

/** Returns the names of the nodes on which nobody else may put a guest. */
export function nodesHeldBy(maintenance: Maintenance): readonly string[] {
  const { action } = maintenance.spec;
  const isReleased =
    isSuspended(maintenance) && isKnownAction(action) && !ACTIONS[action].keepsNodeWhilePaused;
  return (maintenance.status?.nodes ?? [])
    .filter((node) => {
      // The node's room is kept for its own guests.
      if (endsDrain(action)) return node.state !== 'Done';
      // A node is fit for guests only once the user's hook after its reboot has succeeded.
      if (node.state === GATES.AfterReboot.state && isGateAhead(maintenance, 'AfterReboot', node.name))
        return true;
      const { isHeld } = traitsOfState(node);
      return isHeld === 'Always' || (isHeld === 'UnlessSuspended' && !isReleased);
    })
    .map(({ name }) => name);
}

const HOW_TO_END =
  'To end that, run `cslb reboot --end` where it was started. With any other state file, that command prints how to clean up.';

/** Returns the nodes that `cslb drain` or `cslb reboot` holds. A pool that has outlived its node holds nothing. */
export function nodesHeldByCommands({
  pools,
  cluster,
}: Pick<Inventory, 'pools' | 'cluster'>): readonly HeldNode[] {
  return pools
    .flatMap((pool) => nodeHeldBy(pool) ?? [])
    .filter((name) => cluster.nodes.some((node) => node.name === name))
    .map((name) => ({
      name,
      holder: `A maintenance of cslb (pool ${holdPoolOf(name)})`,
      howToEnd: HOW_TO_END,
    }));
}

/** Returns the cluster with held nodes marked as in maintenance, so that policies ignore them. */
export function withoutHeldNodes(cluster: Cluster, held: readonly HeldNode[]): Cluster {
  if (held.length === 0) return cluster;
  return {
    ...cluster,
    nodes: cluster.nodes.map((node) => {
      const { name, uptimeSeconds } = node;
      const { holder } = held.findLast((each) => each.name === name) ?? {};
      if (holder === undefined || node.availability === 'Offline') return node;
      const detail = `${holder} has it`;
      return { name, uptimeSeconds, availability: 'Maintenance', detail };
    }),
  };
}
