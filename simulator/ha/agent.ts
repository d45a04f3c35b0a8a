import { unsupportedIdentity } from '../guests/identity.ts';
import { runStartTask } from '../guests/start.ts';
import { startWorker } from '../guests/start-worker.ts';
import { requestStop, shutDown } from '../guests/stop.ts';
import type { Cluster } from '../world/cluster.ts';
import type { Process } from '../world/engine/process.ts';
import type { Guest } from '../world/guest.ts';
import type { Node } from '../world/node.ts';
import type { Service } from '../world/service.ts';
import { isRunning, type Task, TaskFailure } from '../world/tasks/task.ts';
import { activeGuests, enterState, haGuests, hasExhaustedRestarts } from './service.ts';

const MAX_WORKERS = 4;
// The delay between a decision of the cluster's HA manager and the moment a node's HA agent reads it.
const READ_AFTER_MS = 10_000;
const SHUTDOWN_MS = 60_000;
export const HA_TASK_LOG_HEADER = 'task started by HA resource agent';

/**
 * Runs one iteration of a node's HA agent (LRM). The agent starts, stops and moves the node's guests as the
 * HA manager has decided (docs/development/proxmox-api.md §6.4).
 */
export function agentRound(cluster: Cluster, node: Node): void {
  if (!node.online || !cluster.quorate) return;
  // An agent that is shutting down starts no guest until the node has booted again.
  if (node.agentMode === 'restart' || node.agentMode === 'shutdown') return;
  for (const guest of activeGuests(cluster)) {
    if (guest.service.node === node.name) act(cluster, node, guest, guest.service);
  }
}

function act(cluster: Cluster, node: Node, guest: Guest, service: Service): void {
  switch (service.state) {
    case 'started':
    case 'request_start':
      if (guest.status === 'stopped' && guest.lock === undefined && guest.node === node.name) {
        if (!isBusy(service) && !hasExhaustedRestarts(service)) start(cluster, guest, service);
      }
      return;
    case 'request_stop':
      if (guest.status !== 'stopped' && guest.lock === undefined && !isBusy(service))
        stop(cluster, guest, service);
      return;
    case 'migrate':
    case 'relocate':
      if (service.worker || cluster.now() - service.since < READ_AFTER_MS) return;
      if (workersOn(cluster, node) < MAX_WORKERS) move(cluster, guest, service);
      return;
    default:
      return;
  }
}

function workersOn(cluster: Cluster, node: Node): number {
  return haGuests(cluster).filter((guest) => {
    const { worker } = guest.service;
    return worker !== undefined && worker.node === node.name && isRunning(worker);
  }).length;
}

function isBusy({ worker }: Service): boolean {
  return worker !== undefined && isRunning(worker);
}

function start(cluster: Cluster, guest: Guest, service: Service): void {
  const type = guest.type === 'qemu' ? 'qmstart' : 'vzstart';
  service.worker = runForAgent(cluster, guest, type, function* (task) {
    try {
      yield* runStartTask(cluster, task, guest);
    } catch (error) {
      service.failedStarts += 1;
      throw error;
    }
    service.failedStarts = 0;
    service.failedNodes = [];
  });
}

function stop(cluster: Cluster, guest: Guest, service: Service): void {
  const options = { timeoutMs: SHUTDOWN_MS, force: true };
  service.worker = requestStop(cluster, guest, options, 'root@pam', HA_TASK_LOG_HEADER);
}

/** Moves a guest to its target. A container is shut down first, and the target's agent starts it again. */
function move(cluster: Cluster, guest: Guest, service: Service): void {
  const { target } = service;
  if (target === undefined) return;
  // The agent refuses such a target before it stops the guest, and leaves no task.
  if (unsupportedIdentity(guest, cluster.node(guest.node), cluster.node(target))) {
    enterState(cluster, service, guest.status === 'stopped' ? 'request_stop' : 'started');
    return;
  }
  if (guest.type === 'qemu' || guest.status === 'stopped') {
    service.worker = migrate(cluster, guest, target);
    return;
  }
  service.worker = runForAgent(cluster, guest, 'vzshutdown', function* (task) {
    yield* shutDown(cluster, task, guest, SHUTDOWN_MS);
    if (guest.status !== 'stopped') throw new TaskFailure('container did not stop');
    service.worker = migrate(cluster, guest, target);
  });
}

function runForAgent(cluster: Cluster, guest: Guest, type: string, body: (task: Task) => Process): Task {
  return cluster.tasks.start(
    { node: cluster.node(guest.node), type, id: String(guest.vmid), user: 'root@pam' },
    (task) => {
      task.log.push(HA_TASK_LOG_HEADER);
      return body(task);
    },
  );
}

// HA always migrates with `force` and with local disks.
function migrate(cluster: Cluster, guest: Guest, target: string): Task {
  const options = {
    withLocalDisks: true,
    targetStorage: undefined,
    bandwidthLimit: cluster.options.migrationLimit(),
    restart: false,
    shutdownTimeoutMs: 0,
    force: true,
  };
  return startWorker(
    { cluster, guest, target: cluster.node(target), options },
    'root@pam',
    HA_TASK_LOG_HEADER,
  );
}
