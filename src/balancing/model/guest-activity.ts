import { withoutBackticks } from '../../lib/text/untrusted-text.ts';
import { formatTime } from '../../lib/timestamp.ts';
import type { Cluster, Guest, GuestType } from './cluster.ts';

/** Matches the guest locks that a task holds while it runs. A killed task leaves its lock behind. */
const TASK_LOCKS = /^(?:backup|clone|create|disk|migrate|rollback|snapshot|snapshot-delete|suspending)$/;

export function hasTaskLock({ lock = '' }: Pick<Guest, 'lock'>): boolean {
  return TASK_LOCKS.test(lock);
}

export function isRunningContainer({ type, status }: Guest): boolean {
  return type === 'lxc' && status !== 'stopped';
}

export function unlockCommand({ type, vmid }: Guest): string {
  return `${type === 'qemu' ? 'qm' : 'pct'} unlock ${vmid}`;
}

/** Returns the command that keeps a boot from starting the guest. A hibernated VM refuses it without `--skiplock`. */
export function clearOnbootCommand({ type, vmid, lock }: Guest): string {
  return `${type === 'qemu' ? 'qm' : 'pct'} set ${vmid} --onboot 0${lock === 'suspended' ? ' --skiplock 1' : ''}`;
}

/**
 * Returns the advice for a guest that looks like what `remote-migrate` leaves behind, as a phrase. Only its lock keeps
 * such an original from starting beside its copy. Undefined for any other guest.
 */
export function adviseOnOriginal(guest: Guest): string | undefined {
  if (guest.status !== 'stopped' || guest.lock !== 'migrate') return undefined;
  const unlock = unlockCommand(guest);
  return `it may be the original of a guest that has moved to another cluster, and must then stay off. If so, run \`${unlock} && ${clearOnbootCommand(guest)}\` on ${guest.node}, and delete it once you no longer need its disks. Otherwise, run \`${unlock}\``;
}

/**
 * Whether a guest is stopped, and nothing is at work that may start it. A backup in stop mode starts its guest again,
 * and its task may not name that guest. Any other lock without a task lasts, and even outlasts a boot.
 */
export function isStoppedAtRest({ status, activeTask, settling, lock }: Guest): boolean {
  return status === 'stopped' && activeTask === undefined && !settling && lock !== 'backup';
}

/**
 * Whether the guest is stopped, and its `onboot` decides whether a boot starts it. HA guests ignore `onboot`, and a
 * task's lock makes the start fail.
 */
export function startsOnlyByOnboot(guest: Guest): boolean {
  return isStoppedAtRest(guest) && !guest.template && !guest.ha && !hasTaskLock(guest);
}

/**
 * How long after a migration's end the guest's uptime may seem to begin. An uptime lags by up to 10 s, and HA
 * starts a container in a task of its own after the migration.
 */
const MAX_START_DELAY_SECONDS: Readonly<Record<GuestType, number>> = { qemu: 10, lxc: 60 };

/** Whether a running guest's uptime counts from a migration that ended so long ago, and not from a later start. */
export function isUptimeSinceMigration(
  { type, uptimeSeconds }: Pick<Guest, 'type' | 'uptimeSeconds'>,
  secondsSinceMigration: number,
): boolean {
  return secondsSinceMigration <= uptimeSeconds + MAX_START_DELAY_SECONDS[type];
}

export function describeDueBackup({ job, startTime, isInRound }: NonNullable<Guest['dueBackup']>): string {
  const due = `backup job '${withoutBackticks(job)}', scheduled for ${formatTime(startTime)}, is pending`;
  return isInRound ? `${due} after another node's job` : due;
}

/** Predicts the cluster once the backup jobs of several guests have ended. */
export function afterBackupJobs(cluster: Cluster): Cluster {
  if (!cluster.guests.some(({ backup }) => backup)) return cluster;
  return { ...cluster, guests: cluster.guests.map(({ backup: _, ...guest }) => guest) };
}

/** Whether the guest is being backed up, or a job that may include it is due or running. A hung backup is not awaited. */
export function isHeldByBackup({ backup, dueBackup }: Guest): boolean {
  return backup === 'Running' || dueBackup !== undefined;
}
