import { descending } from '../../lib/collections.ts';
import { OperatorError } from '../../lib/errors.ts';
import { isRunning, type TaskEntry, taskList, timeIfNodeRemoved } from '../responses/cluster.ts';
import type { GuestOnNode } from '../responses/guest-responses.ts';
import { apiPath, type BoundReader, ifReadable, type Query } from '../responses/reader.ts';
import { object, oneOf, TIME, text } from '../responses/schema.ts';
import { isMigrateTask, parseUpid, type Upid } from '../responses/upid.ts';
import { failureCause } from './failure-cause.ts';
import {
  type Downtime,
  diskJobsOf,
  type GuestImpact,
  impactOf,
  progressOf,
  restartsOnSource,
} from './migration-log.ts';
import { relocationDowntime } from './relocation-downtime.ts';
import { readLogTail, targetInLog, timeIfPruned } from './task-log.ts';

/**
 * GET /nodes/{node}/tasks/{upid}/status (docs/development/proxmox-api.md §7.2). PVE itself reads no more than
 * 4 KiB of an exit status.
 */
const taskStatus = object(
  { status: oneOf('running', 'stopped'), starttime: TIME },
  { exitstatus: text({ maxLength: 10_000 }) },
);

export type TaskReading = Awaited<ReturnType<typeof readTask>>;

export type MigrateTasks = Awaited<ReturnType<typeof listMigrateTasks>>;

export interface MigrateTask {
  readonly upid: string;
  readonly vmid: number;
  readonly node: string;
  /** The user or token ID: `user@realm` or `user@realm!token`. */
  readonly user: string;
  /** When the task started by Proxmox's clock, in milliseconds since the epoch. */
  readonly startTime: number;
  readonly running: boolean;
}

const MAX_LISTED_TASKS = 100;
/** The user of the tasks that Proxmox HA runs. */
const HA_USER = 'root@pam';

/**
 * Reads a task's state from the node that ran the task. No other node has this information
 * (docs/development/proxmox-api.md §7.2).
 */
export async function readTask(reader: BoundReader, upid: string) {
  const task = parseUpid(upid);
  if (task === undefined) {
    throw new OperatorError('InvalidInput', `'${upid.slice(0, 100)}' is not the UPID of a task.`);
  }
  const { node } = task;
  try {
    const path = apiPath('nodes', node, 'tasks', upid, 'status');
    const { data, proxmoxTime } = await reader.read(taskStatus, path);
    const startTime = data.starttime * 1_000;
    if (data.status === 'running') {
      const lines = await readLogTail(reader, upid, hasEnoughLog);
      return {
        kind: 'Running',
        startTime,
        memoryPercent: progressOf(lines),
        diskJobs: diskJobsOf(lines),
        ...impactOf(lines),
        proxmoxTime,
      } as const;
    }
    // A stopped task without an exit status was killed before it could write one.
    const exitStatus = data.exitstatus || 'unexpected status';
    const end = await readTaskEnd(reader, { ...task, upid }, exitStatus, data.starttime);
    return { kind: 'Stopped', startTime, ...end, proxmoxTime } as const;
  } catch (error) {
    const proxmoxTime = timeIfPruned(error) ?? (await timeIfNodeRemoved(reader, node, error));
    if (proxmoxTime === undefined) throw error;
    // Nothing is left of the task: PVE deleted its log, or its node left the cluster.
    return { kind: 'Pruned', proxmoxTime } as const;
  }
}

/**
 * Reads from a stopped task's log why it failed, and how it affected its guest.
 *
 * @param startSeconds When the task started by Proxmox's clock, in seconds since the epoch.
 */
async function readTaskEnd(
  reader: BoundReader,
  { upid, node, type, id, user }: Upid & { readonly upid: string },
  exitStatus: string,
  startSeconds: number,
) {
  const isOk = succeeded(exitStatus);
  // Read further back if the log tail of a successful VM migration lacks the downtime. Cleanup messages for
  // many local disks can follow the line that reports it. For a container, the target is needed instead.
  const isEnough = (tail: readonly string[]) =>
    !isOk || 'downtime' in impactOf(tail) || (type !== 'qmigrate' && targetInLog(tail, node) !== undefined);
  const needsLog = !isOk || type === 'qmigrate' || type === 'vzmigrate';
  const lines = needsLog ? await readLogTail(reader, upid, isEnough) : [];
  /** Why the task failed. Undefined if it succeeded or the log gives no cause. */
  const errorText = isOk ? undefined : failureCause(lines);
  const logged = impactOf(lines);
  const target = targetInLog(lines, node);
  const mayBeRelocation = isOk && type === 'vzmigrate' && user === HA_USER && !logged.downtime;
  const downtime =
    mayBeRelocation && target !== undefined
      ? await readRelocationDowntime(reader, { node, vmid: Number(id), type: 'lxc' }, target, startSeconds)
      : undefined;
  const impact: GuestImpact = { ...logged, ...(downtime && { downtime }) };
  return { exitStatus, errorText, ...(restartsOnSource(lines) && { restartedOnSource: true }), ...impact };
}

/** Returns undefined if a task list cannot be read, because the migration's outcome does not depend on it. */
async function readRelocationDowntime(
  reader: BoundReader,
  guest: GuestOnNode,
  target: string,
  migratedAt: number,
): Promise<Downtime | undefined> {
  const successesOn = async (node: string) => {
    const { entries = [] } =
      (await ifReadable(readTaskList(reader, { ...guest, node }), reader.signal)) ?? {};
    return entries.filter(({ id, status }) => id === String(guest.vmid) && succeeded(status));
  };
  return relocationDowntime(migratedAt, await successesOn(guest.node), await successesOn(target));
}

/**
 * Whether enough log lines were read. More lines are needed only if the migration is not converging and these
 * lines do not show its downtime limit.
 */
function hasEnoughLog(lines: readonly string[]): boolean {
  const { notConverging, allowedDowntimeMs } = impactOf(lines);
  return !notConverging || allowedDowntimeMs !== undefined;
}

/**
 * The guest's running and finished migrate tasks on its node, newest first. Empty if the node left the
 * cluster.
 */
export async function listMigrateTasks(reader: BoundReader, guest: GuestOnNode) {
  const { entries, proxmoxTime } = await readTaskList(reader, guest);
  const tasks = entries.flatMap((entry): readonly MigrateTask[] => {
    const upid = parseUpid(entry.upid);
    if (!upid || !isMigrateTask(upid.type) || upid.id !== String(guest.vmid)) return [];
    const { node, user, startTime } = upid;
    return [{ upid: entry.upid, vmid: guest.vmid, node, user, startTime, running: isRunning(entry) }];
  });
  return { tasks: tasks.sort(descending(({ startTime }) => startTime)), proxmoxTime };
}

/** The newest tasks about a guest on its node, running and finished. Empty if the node left the cluster. */
export async function readTaskList(
  reader: BoundReader,
  { node, vmid }: GuestOnNode,
): Promise<{ readonly entries: readonly TaskEntry[]; readonly proxmoxTime: number }> {
  try {
    const query = { source: 'all', vmid, limit: MAX_LISTED_TASKS };
    const { data, proxmoxTime } = await reader.read(taskList, apiPath('nodes', node, 'tasks'), query);
    return { entries: data, proxmoxTime };
  } catch (error) {
    const proxmoxTime = await timeIfNodeRemoved(reader, node, error);
    if (proxmoxTime === undefined) throw error;
    return { entries: [], proxmoxTime };
  }
}

/** Reads a node's newest tasks. Throws if the node is down. */
export async function readNodeTasks(reader: BoundReader, node: string, query: Query) {
  const path = apiPath('nodes', node, 'tasks');
  return (await reader.read(taskList, path, { ...query, limit: MAX_LISTED_TASKS })).data;
}

/**
 * Exit statuses of a migration that reveal neither the guest's location nor its state (docs/development/proxmox-api.md
 * §6.6).
 */
export const INCONCLUSIVE_EXIT_STATUSES: readonly string[] = ['migration problems', 'unexpected status'];

/** Whether an exit status means success, with or without warnings (docs/development/proxmox-api.md §7.2). */
export function succeeded(exitStatus: string | undefined): boolean {
  return exitStatus === 'OK' || /^WARNINGS: \d+$/.test(exitStatus ?? '');
}

/** Whether a listed task has ended without success. */
export function hasFailed(exitStatus: string | undefined): boolean {
  return exitStatus !== undefined && exitStatus !== 'RUNNING' && !succeeded(exitStatus);
}
