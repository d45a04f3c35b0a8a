import { maxBy } from '../../lib/collections.ts';
import type { TaskEntry } from '../responses/cluster.ts';
import type { GuestOnNode } from '../responses/guest-responses.ts';
import type { BoundReader } from '../responses/reader.ts';
import { parseUpid } from '../responses/upid.ts';
import { POWER_ON_TASK_TYPES } from './power-tasks.ts';
import { readLogTail } from './task-log.ts';
import { hasFailed, listMigrateTasks } from './tasks.ts';

/** A guest's last start on a node, which has failed. */
export interface FailedStart {
  readonly vmid: number;
  readonly node: string;
  /** When the task began, on that node's clock. */
  readonly time: number;
  /** Whether a lock of the guest has refused the start, which then says nothing about the node. */
  readonly isRefused: boolean;
}

/** The exit statuses of a start that another task's hold on the guest has refused (docs/development/proxmox-api.md §14.3). */
const REFUSED_BY_LOCK = /^(?:(?:VM|CT) is locked \(|can't lock file '[^']*\/(?:lock|pve-config)-\d+\.)/;

/** Whether a task has failed only because its VM was running already. Proxmox refuses such a start of a container without a task. */
export function isNeedlessStart({ status = '' }: TaskEntry): boolean {
  return /^VM \d+ already running/.test(status);
}

/** Returns the failed starts among these tasks that no later start of the guest on the same node has followed. */
export function listFailedStarts(tasks: readonly TaskEntry[]): readonly FailedStart[] {
  const starts = tasks.filter(({ type }) => POWER_ON_TASK_TYPES.includes(type));
  return [...Map.groupBy(starts, ({ node, id }) => `${node} ${id}`).values()].flatMap((guestStarts) => {
    const task = lastFailure(guestStarts);
    if (!task) return [];
    // A refusal must not hide the failure of the attempt before it.
    const isRefused = !lastFailure(guestStarts.filter(({ status = '' }) => !REFUSED_BY_LOCK.test(status)));
    return [{ vmid: Number(task.id), node: task.node, time: task.starttime * 1_000, isRefused }];
  });
}

/** Returns the newest of a guest's starts, if it has failed and the guest was not running anyway. */
function lastFailure(starts: readonly TaskEntry[]): TaskEntry | undefined {
  const task = maxBy(starts, ({ starttime }) => starttime);
  return task && hasFailed(task.status) && !isNeedlessStart(task) ? task : undefined;
}

/**
 * Whether the line is an error with which a migration reports that the guest did not start on its target. A VM is started
 * there before its memory is copied, and keeps running on its source (docs/development/proxmox-api.md §6.6).
 */
function reportsFailedStart(line: string): boolean {
  if (line.includes('ERROR: online migrate failure - remote command failed with exit code')) return true;
  return line.includes("ERROR: command '") && / pct start \d/.test(line);
}

/** Whether the guest's last migration from `guest.node` failed because the guest did not start on the target. */
export async function hasFailedToStart(reader: BoundReader, guest: GuestOnNode): Promise<boolean> {
  const { tasks } = await listMigrateTasks(reader, guest);
  // The task of an HA guest's request only hands it to HA, which runs the migration in a task of its own.
  const task = tasks.find(({ upid, running }) => !running && parseUpid(upid)?.type !== 'hamigrate');
  return task !== undefined && (await readLogTail(reader, task.upid)).some(reportsFailedStart);
}
