import { requestStart, START_MS, startGuest } from '../guests/start.ts';
import { requestStop } from '../guests/stop.ts';
import type { UserAction } from '../scenario/harm-document.ts';
import type { Cluster } from '../world/cluster.ts';
import { delay, type Process } from '../world/engine/process.ts';
import { type Guest, kindOf } from '../world/guest.ts';
import { noteConfigWrite, removeGuest, setStatus } from '../world/guest-changes.ts';
import { type Task, TaskFailure } from '../world/tasks/task.ts';
import { requestHaState } from './requests.ts';
import { isHaManaged } from './service.ts';

const USER = 'root@pam';
const COMMAND_MS = 1_000;
const SHUTDOWN_TIMEOUT_MS = 60_000;

/** Starts the task that Proxmox starts for a user's action (docs/development/proxmox-api.md §14.3). */
export function actAsUser(cluster: Cluster, guest: Guest, action: UserAction): Task {
  const isHa = isHaManaged(cluster, guest);
  // Proxmox refuses these two before it creates a task.
  if (guest.type === 'lxc' && guest.status !== 'stopped' && action === 'start')
    throw new Error(`${nameOf(guest)} already running`);
  if (guest.type === 'lxc' && guest.status === 'stopped' && ['stop', 'shutdown'].includes(action))
    throw new Error(`${nameOf(guest)} not running`);
  const command = (name: string, finish: () => void) =>
    startTask(cluster, guest, name, function* () {
      yield delay(cluster.timeline, COMMAND_MS);
      finish();
    });
  switch (action) {
    case 'start':
      if (isHa) return requestHaState(cluster, guest, 'start', USER);
      if (guest.lock === 'suspended') guest.lock = undefined;
      return requestStart(cluster, guest, USER);
    case 'shutdown':
      if (isHa) return requestHaState(cluster, guest, 'stop', USER);
      return requestStop(cluster, guest, { timeoutMs: SHUTDOWN_TIMEOUT_MS, force: false }, USER);
    case 'stop':
      if (isHa) return requestHaState(cluster, guest, 'stop', USER);
      return command('stop', () => setStatus(cluster, guest, 'stopped'));
    case 'reboot':
      return startTask(cluster, guest, 'reboot', () => reboot(cluster, guest));
    case 'reset':
      return command('reset', () => reset(cluster, guest));
    case 'pause':
      return command('pause', () => setRunState(cluster, guest, 'paused'));
    case 'resume':
      return command('resume', () => setRunState(cluster, guest, 'running'));
    case 'hibernate':
      return command('suspend', () => {
        setRunState(cluster, guest, 'stopped');
        guest.lock = 'suspended';
      });
    case 'destroy':
      return command('destroy', () => {
        if (guest.status !== 'stopped') throw new TaskFailure(`${nameOf(guest)} is running - destroy failed`);
        removeGuest(cluster, guest);
      });
    case 'template':
      return command('template', () => {
        if (guest.status !== 'stopped')
          throw new TaskFailure(`${nameOf(guest)} is running - cannot convert it`);
        guest.template = true;
      });
  }
}

export function takeSnapshot(cluster: Cluster, guest: Guest, durationMs: number): Task {
  return startTask(cluster, guest, 'snapshot', function* () {
    guest.lock = 'snapshot';
    noteConfigWrite(cluster, guest);
    guest.isInSnapshot = true;
    try {
      yield delay(cluster.timeline, durationMs);
      guest.lock = undefined;
    } finally {
      guest.isInSnapshot = false;
    }
  });
}

function startTask(cluster: Cluster, guest: Guest, name: string, body: () => Process): Task {
  const type = `${guest.type === 'qemu' ? 'qm' : 'vz'}${name}`;
  const request = { node: cluster.node(guest.node), type, id: String(guest.vmid), user: USER };
  return cluster.tasks.start(request, function* () {
    if (guest.lock !== undefined) throw new TaskFailure(`${kindOf(guest)} is locked (${guest.lock})`);
    yield* body();
  });
}

/** A container starts again within its reboot task. A VM gets a start task once its reboot task has ended. */
function* reboot(cluster: Cluster, guest: Guest): Process {
  checkRunning(guest);
  yield delay(cluster.timeline, guest.shutdownMs);
  setStatus(cluster, guest, 'stopped');
  if (guest.type === 'qemu') {
    cluster.timeline.after(COMMAND_MS, () => actAsUser(cluster, guest, 'start'));
    return;
  }
  yield delay(cluster.timeline, START_MS);
  const failure = guest.status === 'stopped' ? startGuest(cluster, guest) : undefined;
  if (failure) throw new TaskFailure(failure.at(-1) ?? 'start failed');
}

/** A reset revives a frozen kernel within the same QEMU process. */
function reset(cluster: Cluster, guest: Guest): void {
  if (guest.hanging === 'kernel') guest.hanging = undefined;
  setRunState(cluster, guest, guest.status);
  guest.bootTime = cluster.now();
}

function setRunState(cluster: Cluster, guest: Guest, status: Guest['status']): void {
  checkRunning(guest);
  if (guest.hanging === 'qemu') throw new TaskFailure(`${nameOf(guest)} qmp command failed - got timeout`);
  setStatus(cluster, guest, status);
}

function checkRunning(guest: Guest): void {
  if (guest.status === 'stopped') throw new TaskFailure(`${nameOf(guest)} not running`);
}

function nameOf(guest: Guest): string {
  return `${kindOf(guest)} ${guest.vmid}`;
}
