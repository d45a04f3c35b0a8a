import type { BackupMode } from '../scenario/harm-document.ts';
import type { Cluster } from '../world/cluster.ts';
import { delay, type Process } from '../world/engine/process.ts';
import { configFileOf, type Guest } from '../world/guest.ts';
import { noteConfigWrite, setStatus } from '../world/guest-changes.ts';
import type { Node } from '../world/node.ts';
import { type Task, TaskFailure } from '../world/tasks/task.ts';
import { START_MS, startGuest } from './start.ts';

/** One run of `vzdump`. Its guests are fixed when it starts. */
export interface Backup {
  readonly node: Node;
  readonly guests: readonly Guest[];
  readonly mode: BackupMode;
  /** How long it takes to save each guest. */
  readonly durationMs: number;
}

const USER = 'root@pam';

/**
 * Starts a `vzdump` task, which saves one guest after another and locks only the guest that it is saving
 * (docs/development/proxmox-api.md §6.5). The ID is empty unless the backup was requested for a single guest.
 */
export function startBackup(cluster: Cluster, backup: Backup, id: string): Task {
  return cluster.tasks.start({ node: backup.node, type: 'vzdump', id, user: USER }, (task) =>
    saveAll(cluster, task, backup),
  );
}

function* saveAll(cluster: Cluster, task: Task, backup: Backup): Process {
  let hasErrors = false;
  for (const [index, guest] of backup.guests.entries()) {
    task.log.push(`INFO: Starting Backup of VM ${guest.vmid} (${guest.type})`);
    const refusal = refusalOf(cluster, guest, backup);
    if (refusal !== undefined) {
      task.log.push(`ERROR: Backup of VM ${guest.vmid} failed - ${refusal}`);
      hasErrors = true;
      continue;
    }
    yield* saveBefore(backup.guests[index + 1], task, save(cluster, task, guest, backup));
    task.log.push(`INFO: Finished Backup of VM ${guest.vmid}`);
  }
  if (hasErrors) throw new TaskFailure('job errors');
}

/** An interrupt fails only the present guest. The job goes on to lock the next one, and is killed there. */
function* saveBefore(next: Guest | undefined, task: Task, saving: Process): Process {
  task.slowToStop = next !== undefined;
  let isSaved = false;
  try {
    yield* saving;
    isSaved = true;
  } finally {
    if (!isSaved && next?.node === task.node) next.lock ??= 'backup';
  }
}

function refusalOf(cluster: Cluster, guest: Guest, { node, mode }: Backup): string | undefined {
  if (guest.node !== node.name || !cluster.guests.has(guest.vmid)) {
    return `Configuration file '${configFileOf(guest, node.name)}' does not exist`;
  }
  if (guest.lock === 'migrate') return `${guest.type === 'qemu' ? 'VM' : 'CT'} is locked (migrate)`;
  if (mode === 'stop' && guest.status !== 'stopped' && guest.service?.state === 'started') {
    return 'Cannot execute a backup with stop mode on a HA managed and enabled Service. Use snapshot mode or disable the Service.';
  }
  return undefined;
}

/**
 * In stop mode, a container is down throughout. It is unlocked before it starts, and leaves no task. A stopped VM
 * is started paused without a task, and stopped again unless somebody has let it run.
 */
function* save(cluster: Cluster, task: Task, guest: Guest, { mode, durationMs }: Backup): Process {
  const isStopped = mode === 'stop' && guest.status !== 'stopped';
  guest.lock = 'backup';
  noteConfigWrite(cluster, guest);
  if (guest.type === 'qemu' && guest.status === 'stopped') setStatus(cluster, guest, 'prelaunch');
  try {
    if (isStopped) {
      task.log.push('INFO: stopping virtual guest');
      yield* guest.type === 'qemu' ? restartVm(cluster, guest) : stop(cluster, guest);
    }
    yield delay(cluster.timeline, durationMs);
  } finally {
    if (guest.status === 'prelaunch') setStatus(cluster, guest, 'stopped');
    guest.lock = undefined;
  }
  if (!isStopped || guest.type === 'qemu') return;
  task.log.push('INFO: restarting vm');
  yield* start(cluster, guest);
}

/** A VM is shut down by a task of its own, and already runs again while it is being saved. */
function* restartVm(cluster: Cluster, guest: Guest): Process {
  const request = { node: cluster.node(guest.node), type: 'qmshutdown', id: String(guest.vmid), user: USER };
  cluster.tasks.start(request, () => stop(cluster, guest));
  yield delay(cluster.timeline, guest.shutdownMs);
  yield* start(cluster, guest);
}

function* stop(cluster: Cluster, guest: Guest): Process {
  yield delay(cluster.timeline, guest.shutdownMs);
  setStatus(cluster, guest, 'stopped');
}

function* start(cluster: Cluster, guest: Guest): Process {
  yield delay(cluster.timeline, START_MS);
  if (guest.status === 'stopped') startGuest(cluster, guest);
}
