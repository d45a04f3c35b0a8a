import { ascending } from '../../lib/collections.ts';
import { DAY_MS } from '../../lib/duration.ts';
import { isRunning, type TaskEntry, taskList } from '../responses/cluster.ts';
import { apiPath, type BoundReader } from '../responses/reader.ts';
import { parseVmid } from '../responses/upid.ts';

/**
 * Whether a running task is a backup job of several guests. Such a task names no guest, locks only the one that it
 * is saving, and fails for each guest that has left the node before its turn (docs/development/proxmox-api.md §4.16).
 * A task that is older than a day does not count, because a backup that has lost its storage hangs forever.
 */
export function isBackupOfMany({ type, id, starttime }: TaskEntry, proxmoxTime: number): boolean {
  return type === 'vzdump' && parseVmid(id) === undefined && proxmoxTime - starttime * 1_000 <= DAY_MS;
}

/** Whether a task of the guest's node is the guest's own backup, or a job that may include the guest. */
export function mayBackUp({ type, id }: TaskEntry, vmid: number): boolean {
  return type === 'vzdump' && (parseVmid(id) ?? vmid) === vmid;
}

/** Returns how long each node's last finished backup took, in milliseconds. */
export function lastBackupDurations(tasks: readonly TaskEntry[]): ReadonlyMap<string, number> {
  const ended = tasks
    .filter((task) => task.type === 'vzdump' && !isRunning(task))
    .sort(ascending(({ starttime }) => starttime));
  return new Map(
    ended.map(({ node, starttime, endtime = starttime }) => [node, 1_000 * (endtime - starttime)]),
  );
}

/** Asks the node itself whether a backup job of several guests runs on it. */
export async function runsBackupOfMany(reader: BoundReader, node: string): Promise<boolean> {
  const query = { source: 'active', typefilter: 'vzdump' };
  const { data, proxmoxTime } = await reader.read(taskList, apiPath('nodes', node, 'tasks'), query);
  return data.some((task) => isRunning(task) && isBackupOfMany(task, proxmoxTime));
}
