import type { Cluster } from '../world/cluster.ts';
import type { Guest } from '../world/guest.ts';
import type { MoveRequest } from '../world/service.ts';
import { availableNodes, checkMove } from './placement.ts';
import { serviceOf } from './service.ts';

/** Submits a request like `ha-manager migrate`. The manager reads it in its next round. */
export function requestMove({ ha }: Cluster, guest: Guest, target: string): void {
  ha.requests.push({ guest, target });
}

/**
 * Queues a move of the guest and its affinity partners. HA drops an invalid request, and reports that only in
 * the manager's log.
 */
export function queueMove(cluster: Cluster, guest: Guest, target: string): void {
  const service = serviceOf(cluster, guest);
  if (!service || service.node === target || !availableNodes(cluster).includes(target)) return;
  const { comigrated, blocking } = checkMove(cluster, guest, target);
  if (blocking.length > 0) return;
  for (const each of [guest, ...comigrated]) {
    if (each.service) each.service.request = { command: commandFor(guest), target };
  }
}

/** Returns the HA command that moves a guest. Containers use `relocate`, which stops them. */
export function commandFor({ type }: Guest): MoveRequest['command'] {
  return type === 'qemu' ? 'migrate' : 'relocate';
}
