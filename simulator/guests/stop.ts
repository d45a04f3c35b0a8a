import type { Cluster } from '../world/cluster.ts';
import { delay, type Process } from '../world/engine/process.ts';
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
  const shutdownMs = shutdownMsOf(guest);
  if (!force) {
    yield* shutDown(cluster, guest, timeoutMs);
    if (shutdownMs <= timeoutMs) return;
    throw new TaskFailure(
      guest.type === 'qemu' ? 'VM quit/powerdown failed - got timeout' : 'container did not stop',
    );
  }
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

/** Asks a guest to shut down, and waits for at most `timeoutMs`. */
export function* shutDown(cluster: Cluster, guest: Guest, timeoutMs: number): Process {
  const shutdownMs = shutdownMsOf(guest);
  const stopped = () => setStatus(cluster, guest, 'stopped');
  if (shutdownMs > timeoutMs) {
    yield delay(cluster.timeline, timeoutMs);
    // The timeout does not cancel the shutdown: the guest stops later and stays stopped.
    if (Number.isFinite(shutdownMs)) cluster.timeline.after(shutdownMs - timeoutMs, stopped);
    return;
  }
  yield delay(cluster.timeline, shutdownMs);
  stopped();
}
