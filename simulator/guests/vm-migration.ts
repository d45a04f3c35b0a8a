import type { Cluster } from '../world/cluster.ts';
import { delay, firstOf, type Process } from '../world/engine/process.ts';
import { cpuTypeOf, type Guest, hostMemoryBytes, MEMORY_ON_ARRIVAL } from '../world/guest.ts';
import { moveGuest, noteConfigWrite, setStatus } from '../world/guest-changes.ts';
import { runsMachine } from '../world/machine.ts';
import { cpuFlagsOf, type Node, nextPid } from '../world/node.ts';
import { TaskFailure } from '../world/tasks/task.ts';
import { writeConfig } from './config-write.ts';
import { mirrorDisks } from './disk-mirror.ts';
import { harmNewProcess, scheduleHarm, takeHarmRule } from './harm.ts';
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
import { formatSize } from './migration-log.ts';
import { qemuExit, type StartFailure, startFailure } from './start.ts';
import { checkVm } from './vm-checks.ts';
import { bytesToCopy } from './volumes.ts';

const START_REMOTE_MS = 2_000;
const START_TUNNEL_MS = 1_000;
const CLEANUP_MS = 2_000;
const PROGRESS_MS = 5_000;
const USUAL_DOWNTIME_MS = 45;
const MAX_DOWNTIME_MS = 2_000_000;
const POLLS_PER_DOUBLING = 6;
/** Some flags of the kernel and of power management, which QEMU does not pass on even with the type `host`. */
const NOT_IN_GUESTS = /^(?:ibpb_exit_to_user|pti|hwp\w*|epb|est|ida|dtherm|cpb|hw_pstate|cppc|rapl)$/;
const UNKNOWN_OPTION: StartFailure = [
  'Unknown option: with-conntrack-state',
  '400 unable to parse option',
  'qm start <vmid> [OPTIONS]',
];

/**
 * Runs a `qmigrate` task (docs/development/proxmox-api.md §6.2, §6.6). A running VM migrates live. For a
 * stopped VM, only the configuration and local disks move.
 */
export function* migrateVm(work: MigrationContext): Process {
  const { cluster, task, guest, target, log } = work;
  yield* takeMigrationLock(work);
  yield* connect(work);
  checkVm(work);
  throwInjectedFailure(work, 'preparation');
  log.line(`starting migration of VM ${guest.vmid} to node '${target.name}' (${target.ip})`);
  yield* writeConfig(work, 'Lock', log.phaseOneFailure);
  guest.lock = 'migrate';
  let keepLock = true;
  const diskBytes = bytesToCopy(cluster, guest, target.name);
  try {
    failWhenFull(work);
    replicate(work);
    if (guest.status === 'stopped') {
      yield* transferBytes(work, diskBytes);
      throwInjectedFailure(work, 'transfer');
      yield* writeConfig(work, 'Handover', (reason) => log.problems(reason, true));
      moveGuest(cluster, guest, target.name);
    } else yield* moveLive(work, diskBytes);
    yield delay(cluster.timeline, CLEANUP_MS);
    throwInjectedFailure(work, 'end');
    keepLock = false;
  } catch (error) {
    keepLock = !removesLock(error);
    throw error;
  } finally {
    if (!keepLock || task.stopsGracefully) guest.lock = undefined;
    if (guest.lock === undefined) noteConfigWrite(cluster, guest);
    if (guest.node === target.name && guest.status !== 'stopped')
      harmNewProcess(cluster, guest, 'LiveMigration');
  }
  log.finished();
}

function* moveLive(work: MigrationContext, diskBytes: number): Process {
  const { cluster, task, guest, target, options, log } = work;
  log.line(`starting VM ${guest.vmid} on remote node '${target.name}'`);
  const supportsOptions = !options.withConntrackState || target.profile.features.has('conntrackState');
  const processStartTime = cluster.now();
  if (supportsOptions && target.online) startOnTarget(work);
  yield delay(cluster.timeline, START_REMOTE_MS);
  const failure = supportsOptions ? failureOnTarget(cluster, guest, target) : UNKNOWN_OPTION;
  for (const line of failure ?? []) log.line(`[${target.name}] ${line}`);
  if (failure) throw log.liveFailure('remote command failed with exit code 255');
  const memoryBytes = hostMemoryBytes({ ...guest, ...MEMORY_ON_ARRIVAL }, cluster.elapsedMs());
  const transfer = cluster.network.start({
    source: guest.node,
    target: target.name,
    bytes: memoryBytes + diskBytes,
    limit: options.bandwidthLimit,
  });
  cluster.arrivals.set(guest.vmid, {
    target: target.name,
    totalBytes: memoryBytes,
    arrivedBytes: () => Math.max(0, transfer.doneBytes() - diskBytes),
  });
  function* poll(): Process {
    yield firstOf(transfer.completion, delay(cluster.timeline, PROGRESS_MS));
    throwInjectedFailure(work, 'transfer');
    failIfTargetOffline(work);
    failIfQemuIsGone(work);
  }
  try {
    log.line('start remote tunnel');
    yield delay(cluster.timeline, START_TUNNEL_MS);
    // From here on, an interrupted task is killed before it can clean up.
    task.slowToStop = true;
    failIfHarmedOnSource(work);
    if (transfer.completed) throwInjectedFailure(work, 'transfer');
    yield* mirrorDisks(work, transfer, poll);
    log.line(`starting online/live migration on unix:/run/qemu-server/${guest.vmid}.migrate`);
    log.line(`migration downtime limit: ${initialLimitMs(guest)} ms`);
    while (!transfer.completed) {
      yield* poll();
      log.line(progressLine(transfer.doneBytes() - diskBytes, memoryBytes, transfer.rate));
    }
    yield* converge(work, memoryBytes, transfer.rate);
    failIfQemuIsGone(work);
    log.line('migration status: completed');
    yield* writeConfig(work, 'Handover', (reason) => failHandover(work, reason));
    if (options.withConntrackState) log.line('migrated 12 conntrack state entries');
    task.slowToStop = false;
    moveGuest(cluster, guest, target.name);
    // The VM now runs in the process that was started on the target, so its uptime includes the copy.
    guest.startTime = processStartTime;
    guest.pid = nextPid(target);
    // Until the target reports, the cluster lists the state of the process that the VM has left (§4.3).
    guest.statistics &&= { ...guest.statistics, status: 'postmigrate' };
  } finally {
    transfer.cancel();
    cluster.arrivals.delete(guest.vmid);
  }
}

/** Leaves the VM paused and locked on its source, and the process that has received its memory on the target. */
function failHandover({ cluster, guest, target, log }: MigrationContext, reason: string): TaskFailure {
  setStatus(cluster, guest, 'postmigrate');
  guest.staleProcessOn = target.name;
  cluster.harm.done.push({ vmid: guest.vmid, node: guest.node, effect: 'pause', time: cluster.now() });
  return log.problems(reason, true);
}

/** Runs the `qmstart` task of the process that receives the VM. It belongs to root, whoever migrates the VM. */
function startOnTarget({ cluster, guest, target }: MigrationContext): void {
  const request = { node: target, type: 'qmstart', id: String(guest.vmid), user: 'root@pam' };
  cluster.tasks.start(request, function* (task) {
    yield delay(cluster.timeline, START_REMOTE_MS);
    const failure = failureOnTarget(cluster, guest, target);
    if (!failure) return;
    task.log.push(...failure.slice(0, -1));
    throw new TaskFailure(failure.at(-1) ?? 'start failed');
  });
}

/**
 * Simulates the end of a live migration. Hot memory is memory that the VM keeps rewriting, so it can only be
 * copied while the VM is paused. The downtime limit is doubled repeatedly until it allows a long enough
 * pause.
 */
function* converge(work: MigrationContext, totalBytes: number, bytesPerSecond: number): Process {
  const { cluster, guest, log } = work;
  const downtimeMs = Math.round((1_000 * (guest.hotMemoryBytes ?? 0)) / bytesPerSecond);
  let limitMs = initialLimitMs(guest);
  for (let poll = 1; downtimeMs > limitMs; poll += 1) {
    yield delay(cluster.timeline, 1_000);
    failIfTargetOffline(work);
    const progress = progressLine(totalBytes + poll * bytesPerSecond, totalBytes, bytesPerSecond);
    log.line(`${progress}, VM dirties lots of memory: ${formatSize(2 * bytesPerSecond)}/s`);
    if (poll % POLLS_PER_DOUBLING !== 0 || limitMs === MAX_DOWNTIME_MS) continue;
    limitMs = Math.min(MAX_DOWNTIME_MS, 2 * limitMs);
    log.line(`auto-increased downtime to continue migration: ${limitMs} ms`);
  }
  if (downtimeMs > 0) yield delay(cluster.timeline, downtimeMs);
  log.line(
    `average migration speed: ${formatSize(bytesPerSecond)}/s - downtime ${downtimeMs || USUAL_DOWNTIME_MS} ms`,
  );
}

function initialLimitMs({ config }: Guest): number {
  return Math.min(MAX_DOWNTIME_MS, 1_000 * Number(config.migrate_downtime ?? 0.1));
}

function failIfHarmedOnSource({ cluster, guest, log }: MigrationContext): void {
  const rule = takeHarmRule(cluster, guest, ['departure']);
  if (!rule) return;
  scheduleHarm(cluster, guest, rule);
  log.line('migration status error: failed');
  throw log.liveFailure('aborting');
}

function failIfQemuIsGone({ guest, log }: MigrationContext): void {
  if (guest.status !== 'stopped' && guest.hanging !== 'qemu') return;
  const cause =
    guest.status === 'stopped' ? 'not running' : "qmp command 'query-migrate' failed - got timeout";
  log.line(`query migrate failed: VM ${guest.vmid} ${cause}`);
  throw log.liveFailure('too many query migrate failures - aborting');
}

function failIfTargetOffline({ target, log }: MigrationContext): void {
  if (target.online) return;
  log.line('migration status error: failed - Unable to write to socket: Broken pipe');
  throw log.liveFailure('aborting');
}

/**
 * Returns the error output if the VM cannot start on the target node. PVE does not check these conditions
 * before it starts the migration (§6.2, §6.6).
 */
function failureOnTarget(cluster: Cluster, guest: Guest, target: Node): StartFailure | undefined {
  if (guest.staleProcessOn === target.name) return [`VM ${guest.vmid} already running`];
  const source = cluster.node(guest.node);
  if (!runsMachine(target, guest.machine)) {
    return [
      `Installed QEMU version '${target.profile.qemu}' is too old to run machine type '${guest.machine}', please upgrade node '${target.name}'`,
    ];
  }
  const cpuType = cpuTypeOf(guest, source);
  if (cpuType === 'host' || cpuType === 'max') {
    const flags = new Set(cpuFlagsOf(target));
    const fits =
      source.cpuModel === target.cpuModel &&
      cpuFlagsOf(source).every((flag) => flags.has(flag) || NOT_IN_GUESTS.test(flag));
    if (!fits) return qemuExit("kvm: Host doesn't support requested features");
  }
  return startFailure(cluster, guest, target);
}

function progressLine(done: number, total: number, rate: number): string {
  return `migration active, transferred ${formatSize(done)} of ${formatSize(total)} VM-state, ${formatSize(rate)}/s`;
}
