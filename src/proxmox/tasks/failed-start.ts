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
}

/** Returns the failed starts among these tasks that no later start of the guest on the same node has followed. */
export function listFailedStarts(tasks: readonly TaskEntry[]): readonly FailedStart[] {
  const starts = tasks.filter(({ type }) => POWER_ON_TASK_TYPES.includes(type));
  return [...Map.groupBy(starts, ({ node, id }) => `${node} ${id}`).values()].flatMap((guestStarts) => {
    const task = maxBy(guestStarts, ({ starttime }) => starttime);
    return task && hasFailed(task.status)
      ? [{ vmid: Number(task.id), node: task.node, time: task.starttime * 1_000 }]
      : [];
  });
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
