import type { Cluster } from '../world/cluster.ts';
import { delay } from '../world/engine/process.ts';
import { type Guest, kindOf, serviceId } from '../world/guest.ts';
import type { MoveRequest } from '../world/service.ts';
import { type Task, TaskFailure } from '../world/tasks/task.ts';
import { availableNodes, checkMove } from './placement.ts';
import { serviceOf } from './service.ts';

const QUEUE_MS = 1_000;

/**
 * Starts a task that only passes a start or a stop on to HA. A start sets the guest's requested state at once. A stop
 * waits for the manager's next round, which sets that state, and so undoes a start that came in between.
 */
export function requestHaState(cluster: Cluster, guest: Guest, action: 'start' | 'stop', user: string): Task {
  const { vmid, service } = guest;
  const node = cluster.node(guest.node);
  return cluster.tasks.start({ node, type: `ha${action}`, id: String(vmid), user }, function* (task) {
    task.log.push(`Requesting HA ${action} for ${kindOf(guest)} ${vmid}`);
    yield delay(cluster.timeline, QUEUE_MS);
    if (action === 'start') setRequestedState(guest, 'started');
    else if (service) service.isStopQueued = true;
  });
}

/** Does what `ha-manager set --state` does. Only `disabled` is accepted while the manager reports `error`. */
export function setRequestedState(guest: Guest, state: 'started' | 'stopped' | 'disabled'): void {
  const { service } = guest;
  if (!service) throw new TaskFailure(`no such resource '${serviceId(guest)}'`);
  if (service.state === 'error' && state !== 'disabled')
    throw new TaskFailure(`service '${serviceId(guest)}' in error state, must be disabled and fixed first`);
  service.resource = { ...service.resource, state };
}

/** Submits a move request, as `ha-manager migrate` does. The HA manager reads it in its next round. */
export function requestMove({ ha }: Cluster, guest: Guest, target: string): void {
  ha.requests.push({ guest, target });
}

/**
 * Queues a move for the guest and for all guests that must stay on the same node. An invalid request is
 * silently dropped, because real HA reports it only in the HA manager's log.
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

/** Returns the HA command that moves a guest. Containers use `relocate`: stop, move, and start again. */
export function commandFor({ type }: Guest): MoveRequest['command'] {
  return type === 'qemu' ? 'migrate' : 'relocate';
}
