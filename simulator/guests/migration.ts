import type { Cluster, InjectedFailure } from '../world/cluster.ts';
import { delay, firstOf, type Process } from '../world/engine/process.ts';
import type { Guest } from '../world/guest.ts';
import { setStatus } from '../world/guest-changes.ts';
import type { Node } from '../world/node.ts';
import { overfullStorage } from '../world/storage-use.ts';
import { type Task, TaskFailure } from '../world/tasks/task.ts';
import { mirrorJobId } from './disk-mirror.ts';
import { failCopy } from './failed-copy.ts';
import { type MigrationLog, noRouteTo, sshCommand } from './migration-log.ts';

export interface MigrationOptions {
  readonly withLocalDisks: boolean;
  /** The storage to copy local disks to. If undefined, each disk keeps its storage. */
  readonly targetStorage?: string | undefined;
  /** The limit in bytes per second, or 0 for no limit. */
  readonly bandwidthLimit: number;
  /** Whether a running container is stopped, moved and started again. */
  readonly restart: boolean;
  /** How long a container's shutdown may take. */
  readonly shutdownTimeoutMs: number;
  /** Whether a VM's conntrack state is migrated too. PVE checks for support on the source node only. */
  readonly withConntrackState?: boolean;
  /** Allows a stopped VM with local devices to migrate. Only root@pam and HA may set it. */
  readonly force?: boolean;
}

/** A request to migrate a guest. */
export interface Migration {
  readonly cluster: Cluster;
  readonly guest: Guest;
  readonly target: Node;
  readonly options: MigrationOptions;
}

/** The context shared by the phases of a migration task. */
export interface MigrationContext extends Migration {
  readonly task: Task;
  readonly log: MigrationLog;
}

const LOCK_WAIT_MS = 10_000;
const CONNECT_MS = 1_000;
const CONNECT_TIMEOUT_MS = 10_000;

/** Returns the guest's running migration tasks, including `hamigrate` tasks, which only ask HA to migrate. */
export function runningMigrations(cluster: Cluster, vmid: number): readonly Task[] {
  return cluster.tasks.running().filter((task) => task.migration?.vmid === vmid);
}

/** Waits for the guest's migration lock file, and fails after 10 s. */
export function* takeMigrationLock({ cluster, task, guest }: MigrationContext): Process {
  const hasEarlierMigration = () =>
    runningMigrations(cluster, guest.vmid).some(
      (other) => other !== task && other.type !== 'hamigrate' && other.startedAt <= task.startedAt,
    );
  const end = cluster.now() + LOCK_WAIT_MS;
  while (hasEarlierMigration()) {
    if (cluster.now() >= end) {
      throw new TaskFailure(
        `can't lock file '/var/lock/pve-manager/pve-migrate-${guest.vmid}' - got timeout`,
      );
    }
    yield delay(cluster.timeline, 1_000);
  }
}

/** Simulates the SSH connection to the target, which fails if the target is offline. */
export function* connect({ cluster, guest, log, target }: MigrationContext): Process {
  yield delay(cluster.timeline, target.online ? CONNECT_MS : CONNECT_TIMEOUT_MS);
  if (!target.online) {
    log.line(`# ${sshCommand(target, '/bin/true')}`);
    log.line(noRouteTo(target));
    throw log.aborted("Can't connect to destination address using public key");
  }
  if (
    cluster.node(guest.node).profile.features.has('configCheck') &&
    !target.profile.features.has('configCheck')
  )
    log.line('skipping config check - target pve-manager version < 9.2.31');
}

/** Throws the guest's injected failure if it belongs to this phase of the migration. */
export function throwInjectedFailure(
  work: MigrationContext,
  phase: 'preparation' | 'transfer' | 'end',
  cleanup: readonly string[] = [],
): void {
  const { cluster, log, guest } = work;
  const key = cluster.injectedFailures.has(guest.vmid) ? guest.vmid : 'AnyGuest';
  const injectedFailure = cluster.injectedFailures.get(key);
  if (!injectedFailure || phaseOf(guest, injectedFailure) !== phase) return;
  cluster.injectedFailures.delete(key);
  const { exitStatus, reason, leaves } = injectedFailure;
  if (phase === 'end') {
    if (leaves === 'paused' || leaves === 'stopped') setStatus(cluster, guest, leaves);
    // Let the task succeed even if the guest is now paused or stopped, because PVE does not check for that.
    if (exitStatus === 'OK') return;
    throw failureAtEnd(log, guest, injectedFailure);
  }
  if (exitStatus === 'migration aborted')
    throw phase === 'transfer'
      ? failCopy(work, { kind: 'WriteError', reason }, cleanup)
      : log.aborted(reason);
  if (exitStatus === 'migration problems') throw log.liveFailure(reason);
  throw new TaskFailure(exitStatus, exitStatus === 'unexpected status');
}

function phaseOf(guest: Guest, { exitStatus, leaves }: InjectedFailure) {
  if (leaves !== undefined || exitStatus.startsWith('WARNINGS:')) return 'end';
  // Containers do not migrate live, so they can fail with `migration problems` only after the move.
  if (exitStatus === 'migration problems' && guest.type === 'lxc') return 'end';
  // Whatever concerns a container's volumes fails only after its shutdown.
  const early =
    (exitStatus === 'migration aborted' && guest.type === 'qemu') || exitStatus.startsWith("can't lock file");
  return early ? 'preparation' : 'transfer';
}

// Returns the failure of a step after the guest has moved (docs/development/proxmox-api.md §6.6).
function failureAtEnd(
  log: MigrationLog,
  guest: Guest,
  { exitStatus, reason, leaves }: InjectedFailure,
): TaskFailure {
  if (exitStatus === 'migration problems' && leaves === 'paused') {
    return log.problems(`tunnel replied 'ERR: resume failed - ${reason}' to command 'resume ${guest.vmid}'`);
  }
  if (exitStatus === 'migration problems') return log.problems(reason, leaves === 'locked');
  if (exitStatus.startsWith('WARNINGS:')) log.warn(reason);
  return new TaskFailure(exitStatus, exitStatus === 'unexpected status', leaves === 'locked');
}

/**
 * Fails the migration if the guest's disks overfill a storage on the target node, and records an invariant
 * violation. This is dangerous in a real cluster: a thin pool accepts more disks than it can hold, and all
 * its guests fail when the pool runs full.
 */
export function failWhenFull(work: MigrationContext, cleanup: readonly string[] = []): void {
  const { cluster, log, guest, target } = work;
  const storage = overfullStorage(cluster, guest, target.name);
  if (storage === undefined) return;
  cluster.recordViolation(`guest ${guest.vmid} filled up storage ${storage} of ${target.name}`);
  const reason = 'No space left on device';
  // QEMU itself copies the disks of a running VM.
  if (guest.type === 'qemu' && guest.status !== 'stopped')
    throw log.liveFailure(
      `block job (mirror) error: ${mirrorJobId(guest, 'scsi0')}: ${reason} (io-status: ok)`,
    );
  throw failCopy(work, { kind: 'WriteError', reason, storage }, cleanup);
}

/** Runs the guest's replication job to the target, whatever its schedule, and fails the migration if the job fails. */
export function replicate(work: MigrationContext, cleanup: readonly string[] = []): void {
  const { cluster, log, guest, target } = work;
  const job = cluster.replication
    .jobs()
    .find((each) => each.guest === guest.vmid && each.target === target.name);
  if (job === undefined) return;
  log.line('start replication job');
  // The job is what copies the replicated volumes.
  if (cluster.injectedFailures.get(guest.vmid)?.exitStatus === 'migration aborted')
    throwInjectedFailure(work, 'transfer', cleanup);
  log.line(job.error === undefined ? 'end replication job' : `end replication job with error: ${job.error}`);
  if (job.error !== undefined) throw log.phaseOneFailure(job.error, cleanup);
}

/** Transfers bytes over the migration network, as fast as the links and the bandwidth limit allow. Fails if the target goes down. */
export function* transferBytes(
  work: MigrationContext,
  bytes: number,
  cleanup: readonly string[] = [],
): Process {
  const { cluster, guest, target, options } = work;
  if (bytes === 0) return;
  const { boots } = target;
  const limit = options.bandwidthLimit;
  const transfer = cluster.network.start({ source: guest.node, target: target.name, bytes, limit });
  try {
    while (!transfer.completed) {
      yield firstOf(transfer.completion, delay(cluster.timeline, CONNECT_TIMEOUT_MS));
      if (!target.online || target.boots !== boots) throw failCopy(work, { kind: 'LostConnection' }, cleanup);
    }
  } finally {
    transfer.cancel();
  }
}

/**
 * Whether a task that fails with this error removes the guest's lock. A killed process or a crashed node
 * leaves the lock behind.
 */
export function removesLock(error: unknown): boolean {
  return !(error instanceof TaskFailure && (error.silent || error.leavesLock));
}
