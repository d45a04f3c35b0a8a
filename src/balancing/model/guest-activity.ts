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

/**
 * Whether a guest is stopped, and nothing is at work that may start it. A guest with a task or a task's lock may be
 * stopped only for a moment, as in a backup in stop mode. The lock of a hibernated VM belongs to no task.
 */
export function isStoppedAtRest(guest: Guest): boolean {
  const { status, activeTask, settling } = guest;
  return status === 'stopped' && activeTask === undefined && !settling && !hasTaskLock(guest);
}

/** Whether the guest is stopped, and its `onboot` decides whether a boot starts it. HA guests ignore `onboot`. */
export function startsOnlyByOnboot(guest: Guest): boolean {
  return isStoppedAtRest(guest) && !guest.template && !guest.ha;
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
