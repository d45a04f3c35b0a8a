import { stopHaAgent } from '../ha/agent-shutdown.ts';
import type { Cluster } from '../world/cluster.ts';
import { delay, type Process, runProcess } from '../world/engine/process.ts';
import { setStatus } from '../world/guest-changes.ts';
import { updateLoadAverage } from '../world/load.ts';
import type { Node } from '../world/node.ts';
import { nextKernel } from '../world/node.ts';
import { waitForTasks } from '../world/task-runner.ts';
import { TaskFailure } from '../world/tasks/task.ts';
import { emptyZfsCache } from '../world/zfs-cache.ts';
import { requestStartAll, requestStopAll } from './startup.ts';

export type PowerCommand = 'reboot' | 'shutdown';

/** The delay between the API's response and the start of the shutdown. */
const SHUTDOWN_DELAY_MS = 2_000;
const STOP_SERVICES_MS = 10_000;

/** Cuts the node's power. Its guests and tasks end immediately, and the tasks log no final line. */
export function turnOff(cluster: Cluster, node: Node): void {
  node.powerCycle?.stop();
  node.powerCycle = undefined;
  losePower(cluster, node);
}

/** Boots the node immediately. */
export function turnOn(cluster: Cluster, node: Node): void {
  node.powerCycle?.stop();
  node.powerCycle = undefined;
  boot(cluster, node);
}

/**
 * Starts a reboot or shutdown, as POST /nodes/{node}/status does. Does nothing if the node is already
 * shutting down (docs/development/proxmox-api.md §14.1, §14.2).
 */
export function startPowerCycle(cluster: Cluster, node: Node, command: PowerCommand): void {
  runPowerCycle(node, cyclePower(cluster, node, command));
}

function runPowerCycle(node: Node, cycle: Process): void {
  node.powerCycle ??= runProcess(cycle, (error) => {
    node.powerCycle = undefined;
    if (error !== undefined) throw error;
  });
}

function* cyclePower(cluster: Cluster, node: Node, command: PowerCommand): Process {
  const { timeline } = cluster;
  yield delay(timeline, SHUTDOWN_DELAY_MS);
  // Interrupt backups first, because their locks would keep guests from stopping.
  for (const task of cluster.tasks.running()) {
    if (task.node === node.name && task.type === 'vzdump') cluster.tasks.interrupt(task);
  }
  yield* waitForTasks(cluster.timeline, [requestStopAll(cluster, node)]);
  yield* stopHaAgent(cluster, node, command);
  yield delay(timeline, STOP_SERVICES_MS);
  losePower(cluster, node);
  if (command === 'reboot') yield* bootLater(cluster, node);
}

function* bootLater(cluster: Cluster, node: Node): Process {
  yield delay(cluster.timeline, node.bootTimeMs);
  if (!node.failsToBoot) boot(cluster, node);
}

function losePower(cluster: Cluster, node: Node): void {
  if (!node.online) return;
  updateLoadAverage(cluster, node);
  for (const task of cluster.tasks.running()) {
    if (task.node === node.name) cluster.tasks.kill(task, new TaskFailure('unexpected status', true));
  }
  for (const guest of cluster.guestsOn(node.name)) {
    if (guest.status !== 'stopped') setStatus(cluster, guest, 'stopped');
  }
  node.offlineSince = cluster.now();
  cluster.setPower(node, false);
}

function boot(cluster: Cluster, node: Node): void {
  if (node.online) return;
  node.failsToBoot = false;
  node.kernel = nextKernel(node);
  node.boots += 1;
  node.bootTime = cluster.now();
  node.loadAverage = [0, 0, 0];
  node.loadTime = cluster.now();
  node.agentMode = 'active';
  emptyZfsCache(node);
  applyBootFault(cluster, node);
  cluster.setPower(node, true);
  requestStartAll(cluster, node);
}

/** Gives a booting node its new faults. Faults of earlier boots last until the node is repaired. */
function applyBootFault(cluster: Cluster, node: Node): void {
  const { nextBootFault: fault, boots } = node;
  if (!fault) return;
  node.nextBootFault = undefined;
  node.bootFault = fault;
  if (fault.failStarts) node.startFaults = [{ vmid: undefined, reason: undefined }];
  if (fault.failContainerStarts) node.startFaults = [{ vmid: undefined, type: 'lxc', reason: undefined }];
  if (fault.resetAfterMs === undefined) return;
  cluster.timeline.after(fault.resetAfterMs, () => {
    if (node.online && node.boots === boots && node.bootFault === fault) panic(cluster, node);
  });
}

/** Resets the node as a kernel panic does: nothing is shut down, and the node boots again by itself. */
export function panic(cluster: Cluster, node: Node): void {
  turnOff(cluster, node);
  runPowerCycle(node, bootLater(cluster, node));
}
