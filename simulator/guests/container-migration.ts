import { delay, type Process } from '../world/engine/process.ts';
import { moveGuest, noteConfigWrite } from '../world/guest-changes.ts';
import { isRunning, TaskFailure } from '../world/tasks/task.ts';
import { writeConfig } from './config-write.ts';
import { failCopy } from './failed-copy.ts';
import { scheduleHarm, takeHarmRule } from './harm.ts';
import {
  connect,
  failWhenFull,
  type MigrationContext,
  removesLock,
  replicate,
  takeMigrationLock,
  throwInjectedFailure,
  transferBytes,
} from './migration.ts';
import { formatSize, noRouteTo, sshCommand } from './migration-log.ts';
import { runStartTask, startGuest } from './start.ts';
import { shutDown } from './stop.ts';
import { checkStorages } from './vm-checks.ts';
import { bytesToCopy, isShared, localDisks, missingVolume, volumeError } from './volumes.ts';

const MOVE_MS = 1_000;
const POLL_MS = 100;
const COPY_BLOCK_BYTES = 4_096;

/**
 * `vzmigrate` (docs/development/proxmox-api.md §6.3): a running container is shut down, moved and started
 * again.
 */
export function* migrateContainer(work: MigrationContext): Process {
  const { cluster, task, guest, target, options, log } = work;
  yield* takeMigrationLock(work);
  if (guest.lock !== undefined) throw log.aborted(`CT is locked (${guest.lock})`);
  yield* connect(work);
  throwInjectedFailure(work, 'preparation');
  const source = cluster.node(guest.node);
  const running = guest.status !== 'stopped';
  const lost = missingVolume(cluster, guest);
  if (lost !== undefined) throw log.aborted(lost);
  checkContainer(work);
  checkStorages(work);
  if (running) {
    log.line(`shutdown CT ${guest.vmid}`);
    yield* shutDown(cluster, task, guest, options.shutdownTimeoutMs);
    if (guest.status !== 'stopped') throw log.aborted('container did not stop');
  }
  let keepLock = true;
  const harmOnSource = running ? takeHarmRule(cluster, guest, ['departure']) : undefined;
  const cleanup = ['start final cleanup', ...(running ? ['start container on source node'] : [])];
  try {
    log.line(`starting migration of CT ${guest.vmid} to node '${target.name}' (${target.ip})`);
    yield* writeConfig(work, 'Lock', (reason) => log.phaseOneFailure(reason, cleanup));
    guest.lock = 'migrate';
    checkVolumes(work, cleanup);
    replicate(work, cleanup);
    yield* transferBytes(work, bytesToCopy(cluster, guest, target.name), cleanup);
    yield delay(cluster.timeline, MOVE_MS);
    throwInjectedFailure(work, 'transfer', cleanup);
    if (!target.online || harmOnSource) throw failCopy(work, { kind: 'LostConnection' }, cleanup);
    logCopiedVolumes(work);
    yield* writeConfig(work, 'Handover', (reason) => {
      log.phaseOneFailure(reason, cleanup);
      return new TaskFailure('migration aborted', false, true);
    });
    moveGuest(cluster, guest, target.name);
    keepLock = false;
  } catch (error) {
    keepLock = !removesLock(error);
    // If the copy fails, restart the container on the source node. No container starts without a quorum.
    if (!keepLock && running && source.online && cluster.quorate) startGuest(cluster, guest);
    if (harmOnSource) scheduleHarm(cluster, guest, harmOnSource);
    throw error;
  } finally {
    if (!keepLock || task.stopsGracefully) guest.lock = undefined;
    if (guest.lock === undefined) noteConfigWrite(cluster, guest);
  }
  log.line('start final cleanup');
  if (running) yield* startOnTarget(work);
  throwInjectedFailure(work, 'end');
  log.finished();
}

function checkContainer({ guest, options, log }: MigrationContext): void {
  if (guest.status !== 'stopped' && !options.restart) {
    throw log.aborted('lxc live migration is currently not implemented');
  }
  for (const [key, value] of Object.entries(guest.config)) {
    const text = String(value);
    if (!/^mp\d+$/.test(key) || !text.startsWith('/') || /(^|,)shared=1(,|$)/.test(text)) continue;
    const kind = text.startsWith('/dev/') ? 'device' : 'bind';
    throw log.aborted(`cannot migrate local ${kind} mount point '${key}'`);
  }
}

// Checks that the local volumes can be copied. PVE does so only after shutting the container down.
function checkVolumes(work: MigrationContext, cleanup: readonly string[]): void {
  const { cluster, guest, log } = work;
  for (const { storage, volumeId } of guest.disks) {
    if (isShared(cluster, storage)) log.line(`volume '${volumeId}' is on shared storage '${storage}'`);
    else log.line(`found local volume '${volumeId}' (in current VM config)`);
  }
  const problems = localDisks(cluster, guest).flatMap((disk) => {
    const fault = volumeError(guest, disk);
    return fault === undefined ? [] : [`can't migrate local volume '${disk.volumeId}': ${fault}`];
  });
  for (const problem of problems) log.line(problem);
  if (problems.length > 0) throw log.phaseOneFailure("can't migrate CT - check log", cleanup);
  failWhenFull(work, cleanup);
}

function logCopiedVolumes({ cluster, guest, target, log }: MigrationContext): void {
  if (bytesToCopy(cluster, guest, target.name) === 0) return;
  for (const { volumeId, sizeBytes } of localDisks(cluster, guest)) {
    const blocks = Math.ceil(sizeBytes / COPY_BLOCK_BYTES);
    log.line(`successfully imported '${volumeId}'`);
    log.line(`${blocks}+0 records in`);
    log.line(`${blocks}+0 records out`);
    log.line(`${sizeBytes} bytes (${formatSize(sizeBytes)}) copied`);
    log.line(`volume '${volumeId}' is '${volumeId}' on the target`);
  }
}

// Starts the container on the target node. If the start fails, the container remains there, stopped.
function* startOnTarget({ cluster, guest, target, log }: MigrationContext): Process {
  log.line('start container on target node');
  const command = sshCommand(target, `pct start ${guest.vmid}`);
  log.line(`# ${command}`);
  if (!target.online) {
    log.line(noRouteTo(target));
    throw log.problems(`command '${command}' failed: exit code 255`);
  }
  const start = cluster.tasks.start(
    { node: target, type: 'vzstart', id: String(guest.vmid), user: 'root@pam' },
    (task) => runStartTask(cluster, task, guest),
  );
  while (isRunning(start)) yield delay(cluster.timeline, POLL_MS);
  if (start.exitStatus === 'OK') return;
  for (const line of [...start.log.slice(0, -1), start.exitStatus]) log.line(line ?? '');
  throw log.problems(`command '${command}' failed: exit code 255`);
}
