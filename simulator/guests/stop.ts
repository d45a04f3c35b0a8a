import type { Cluster } from '../world/cluster.ts';
import { delay, type Process, type Wait } from '../world/engine/process.ts';
import { type Guest, kindOf } from '../world/guest.ts';
import { setStatus } from '../world/guest-changes.ts';
import { type Task, TaskFailure } from '../world/tasks/task.ts';

export interface StopOptions {
  readonly timeoutMs: number;
  /** Ends the guest's process when it has not stopped in time. */
  readonly force: boolean;
}

/**
 * Starts a `qmshutdown` or `vzshutdown` task, which asks the guest to shut down gracefully
 * (docs/development/proxmox-api.md §14.3).
 */
export function requestStop(
  cluster: Cluster,
  guest: Guest,
  options: StopOptions,
  user: string,
  firstLine?: string,
): Task {
  const node = cluster.node(guest.node);
  const type = guest.type === 'qemu' ? 'qmshutdown' : 'vzshutdown';
  return cluster.tasks.start({ node, type, id: String(guest.vmid), user }, (task) => {
    if (firstLine !== undefined) task.log.push(firstLine);
    return stop(cluster, task, guest, options);
  });
}

function* stop(cluster: Cluster, task: Task, guest: Guest, { timeoutMs, force }: StopOptions): Process {
  if (guest.status === 'stopped') return;
  if (guest.lock !== undefined) throw new TaskFailure(`${kindOf(guest)} is locked (${guest.lock})`);
  if (!force) {
    if (yield* shutDown(cluster, task, guest, timeoutMs)) return;
    throw new TaskFailure(
      guest.type === 'qemu' ? 'VM quit/powerdown failed - got timeout' : 'container did not stop',
    );
  }
  const shutdownMs = shutdownMsOf(guest);
  yield delay(cluster.timeline, Math.min(shutdownMs, timeoutMs));
  if (shutdownMs > timeoutMs && guest.type === 'qemu') {
    task.log.push('VM still running - terminating now with SIGTERM');
  }
  setStatus(cluster, guest, 'stopped');
}

/** A VM that hangs never reacts to a request to shut down. */
function shutdownMsOf({ hanging, shutdownMs }: Guest): number {
  return hanging === undefined ? shutdownMs : Number.POSITIVE_INFINITY;
}

const CONTAINER_GRACE_MS = 5_000;

/**
 * Asks a guest to shut down, and returns whether it did so in time. When the timeout of a container has passed,
 * Proxmox logs that, and waits as long again and five seconds more (docs/development/proxmox-api.md §6.3).
 */
export function* shutDown(
  cluster: Cluster,
  task: Task,
  guest: Guest,
  timeoutMs: number,
): Generator<Wait, boolean, void> {
  const shutdownMs = shutdownMsOf(guest);
  const limitMs = guest.type === 'lxc' ? 2 * timeoutMs + CONTAINER_GRACE_MS : timeoutMs;
  const stopped = () => setStatus(cluster, guest, 'stopped');
  yield delay(cluster.timeline, Math.min(shutdownMs, timeoutMs));
  if (guest.type === 'lxc' && shutdownMs > timeoutMs) {
    task.log.push(
      `command 'lxc-stop -n ${guest.vmid} --nokill --timeout ${timeoutMs / 1000}' failed: exit code 1`,
    );
    yield delay(cluster.timeline, Math.min(shutdownMs, limitMs) - timeoutMs);
  }
  if (shutdownMs <= limitMs) {
    stopped();
    return true;
  }
  // The timeout does not cancel the shutdown: the guest stops later and stays stopped.
  if (Number.isFinite(shutdownMs)) cluster.timeline.after(shutdownMs - limitMs, stopped);
  return false;
}
