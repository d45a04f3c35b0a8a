import type { Cluster } from '../../../../balancing/model/cluster.ts';
import { present } from '../../../../lib/text/listing.ts';
import { unlockCommands } from '../../../../maintenance/hold/foreign-lock.ts';
import { describeGuestsDown } from '../../../../maintenance/reboot/guests-down.ts';
import { holdPoolOf } from '../../../../proxmox/inventory/hold-pools.ts';
import { parseLock, REBOOT_POOL } from '../../../../proxmox/nodes/reboot-lock.ts';

/** Names what maintenances have left in the cluster, with the commands that clean up. This module does no I/O. */

export interface Leftovers {
  /** The nodes that a pool marks as held. */
  readonly heldNodes: readonly string[];
  /** The comment of the reboot lock, if the lock exists. */
  readonly lock: string | undefined;
  /** The VMIDs of the guests that may have gone down with each held or locked node. */
  readonly guests: ReadonlyMap<string, readonly number[]>;
}

/** Returns no sentence if nothing is left. The guests come before the lock, which is their only record. */
export function describeLeftovers(
  { heldNodes, lock, guests }: Leftovers,
  cluster: Cluster,
): readonly string[] {
  if (heldNodes.length === 0 && lock === undefined) return [];
  const holder = parseLock(lock ?? '');
  const work = holder
    ? `'${holder.name}', which ${holder.isLease ? 'worked on' : 'requested the reboot of'} ${holder.node} at ${holder.time}`
    : 'an unknown holder';
  return present([
    'Another maintenance has left something in the cluster. If that maintenance still runs or has a state file, end it there. Otherwise run these commands on a node.',
    ...[...guests].map(([node, vmids]) => describeGuestsDown(node, vmids, cluster)),
    lock !== undefined &&
      `The pool ${REBOOT_POOL} locks the cluster for ${work}: ${unlockCommands(cluster)}.`,
    ...heldNodes.map((node) => `${node} is held: \`pvesh delete /pools/${holdPoolOf(node)}\`.`),
  ]);
}
