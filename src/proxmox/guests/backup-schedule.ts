import type { Guest } from '../../balancing/model/cluster.ts';
import { isRecent } from '../../lib/clock.ts';
import { ascending, unique } from '../../lib/collections.ts';
import { MAX_NODE_CLOCK_SKEW_MS } from '../responses/clock-skew.ts';
import { taskList } from '../responses/cluster.ts';
import { type BoundReader, ifReadable, unlessError } from '../responses/reader.ts';
import { integer, list, object } from '../responses/schema.ts';
import { lastBackupDurations } from '../tasks/backups.ts';
import { type BackupJob, backupJobs, isEnabled, selectorOf } from './ties/backup-jobs.ts';

/** Reads when the backup jobs start (docs/development/proxmox-api.md §4.16). Times use the Proxmox clock. */

/** The scheduler looks for due jobs once a minute, so a job's task may appear this long after its time. */
export const MAX_START_DELAY_MS = 90_000;
/** How long a start counts as yet to come. Each node starts the job by its own clock, which may be behind. */
export const PENDING_MS = MAX_START_DELAY_MS + MAX_NODE_CLOCK_SKEW_MS;
/** The most starts that Proxmox computes at once. They cover more than `MAX_AGE_MS` and an hour for any schedule. */
const MAX_STARTS = 100;
const MAX_AGE_MS = 1_800_000;
/** Only the runs of a job that repeats within this time may be so long that they leave no pause. */
const FREQUENT_MS = 4 * 3_600_000;

/** GET /cluster/jobs/schedule-analyze, which needs no privilege. */
export const scheduledStarts = list(object({ timestamp: integer(0, 1e11) }), { maxItems: MAX_STARTS });

/** An enabled backup job. */
export interface ScheduledBackup extends Pick<BackupJob, 'node' | 'storage'> {
  readonly id: string;
  /** In ascending order. They include a time that has just passed, because that run may be yet to start. */
  readonly startTimes: readonly number[];
  /** The time after which further starts are not known. */
  readonly knownUntil: number;
  /** The latest start that this reader has seen pass. */
  readonly lastStartTime?: number | undefined;
  /** Whether the job names the guest, on whichever node the guest is. */
  selects(guest: Guest): boolean;
  /** Whether the job names the guest, and is not limited to another node. */
  includes(guest: Guest): boolean;
}

export interface BackupSchedule {
  readonly jobs: readonly ScheduledBackup[];
  /** How long the last backup took, for each node that lists one. It is read only if a job repeats within hours. */
  readonly lastBackupMs: ReadonlyMap<string, number>;
  readonly proxmoxTime: number;
}

/** Predicts the schedule at a later time. An earlier time changes nothing. */
export function scheduleAt(schedule: BackupSchedule, time: number): BackupSchedule {
  const jobs = schedule.jobs.map((job) => ({
    ...job,
    startTimes: job.startTimes.filter((start) => start + PENDING_MS > time),
  }));
  return { ...schedule, jobs, proxmoxTime: Math.max(time, schedule.proxmoxTime) };
}

export const NO_BACKUPS: BackupSchedule = { jobs: [], lastBackupMs: new Map(), proxmoxTime: 0 };

/**
 * Returns a reader that takes one or two calls, and one for each schedule that it has not seen lately. A job's `next-run` is
 * not enough: a job of `vzdump.cron` lacks it, it skips a run that is about to start, and it shows no frequency.
 * It stands in for starts that cannot be computed. If the job has no `next-run` either, the reader throws.
 */
export function createBackupSchedule() {
  let analyses = new Map<string, { readonly time: number; readonly starts: readonly number[] } | undefined>();
  /** The jobs of the last read. They still show a run that is about to start, once `next-run` has skipped it. */
  let lastJobs: readonly ScheduledBackup[] = [];

  async function analyze(schedule: string, now: number, reader: BoundReader) {
    const known = analyses.get(schedule);
    if (known && isRecent(known.time, now, MAX_AGE_MS)) return known;
    const starttime = Math.max(0, Math.floor((now - PENDING_MS) / 1_000));
    const read = reader.read(scheduledStarts, '/cluster/jobs/schedule-analyze', {
      schedule,
      starttime,
      iterations: MAX_STARTS,
    });
    // A snapshot may lack this response, and Proxmox may refuse the schedule of an old job.
    const response = await unlessError(read, 'NotImplemented', 'InvalidRequest');
    return { time: now, starts: response?.data.map(({ timestamp }) => 1_000 * timestamp) ?? [] };
  }

  return async function readBackupSchedule(reader: BoundReader): Promise<BackupSchedule> {
    const response = await unlessError(
      reader.read(backupJobs, '/cluster/backup'),
      'NotImplemented',
      'Forbidden',
    );
    if (response === undefined) return NO_BACKUPS;
    const { data, proxmoxTime } = response;
    const enabled = data.filter(isEnabled);
    const schedules = unique(enabled.flatMap(({ schedule }) => schedule ?? []));
    const analyzed = schedules.map(async (schedule) => {
      const read = analyze(schedule, proxmoxTime, reader);
      const isOptional = enabled.every((job) => job.schedule !== schedule || job['next-run'] !== undefined);
      return [schedule, await (isOptional ? ifReadable(read, reader.signal) : read)] as const;
    });
    analyses = new Map(await Promise.all(analyzed));
    const jobs = enabled.map((job): ScheduledBackup => {
      const { id = '', node, storage, schedule = '', 'next-run': nextRun } = job;
      const starts = analyses.get(schedule)?.starts ?? [];
      const last = lastJobs.find((each) => each.id === id);
      const passed = last?.startTimes.filter((time) => time <= proxmoxTime) ?? [];
      const lastStartTime =
        passed.findLast((time) => time + PENDING_MS <= proxmoxTime) ?? last?.lastStartTime;
      const lacksStarts = starts.length === 0 && nextRun !== undefined && lastStartTime !== undefined;
      // Without computed starts, the next pause counts as no longer than the last, or a frequent job is awaited for ever.
      const pauseEnd = lacksStarts ? 2 * (1_000 * nextRun) - lastStartTime : Number.POSITIVE_INFINITY;
      const selects = selectorOf(job);
      return {
        id,
        ...(node !== undefined && { node }),
        ...(storage !== undefined && { storage }),
        startTimes: unique([...passed, ...starts, ...(nextRun === undefined ? [] : [1_000 * nextRun])])
          .filter((time) => time + PENDING_MS > proxmoxTime)
          .sort(ascending((time) => time)),
        knownUntil: starts[MAX_STARTS - 1] ?? pauseEnd,
        lastStartTime,
        selects,
        includes: (guest) => (node ?? guest.node) === guest.node && selects(guest),
      };
    });
    lastJobs = jobs;
    const isFrequent = jobs.some(
      ({ knownUntil, startTimes: [first = 0, second = knownUntil] }) => second - first <= FREQUENT_MS,
    );
    const tasks = isFrequent ? (await reader.read(taskList, '/cluster/tasks')).data : [];
    return { jobs, lastBackupMs: lastBackupDurations(tasks), proxmoxTime };
  };
}
