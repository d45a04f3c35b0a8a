import type { OnlineNode } from '../../balancing/model/cluster.ts';
import { isOperatorError } from '../../lib/errors.ts';
import { asPhrase } from '../../lib/text/sentence.ts';
import { type TaskEntry, taskList } from '../responses/cluster.ts';
import { listedBootTime } from '../responses/node-status.ts';
import { apiPath, type BoundReader, ifRecorded, orError } from '../responses/reader.ts';

/**
 * Reads the tasks that a busy node has dropped from /cluster/tasks, because they may show that somebody has moved a guest
 * (docs/development/decisions/other-actors.md#emptied-nodes). Times use the Proxmox clock.
 */

/** The number of tasks that Proxmox lists for a node, beyond which it drops the oldest. */
const LISTED_TASKS_PER_NODE = 25;
/** How long after its end a migration keeps guests off its source. */
export const RECENT_MOVE_MS = 3_600_000;
/** Proxmox filters tasks by their start, and a migration that copies disks may take hours. */
const MAX_TASK_AGE_MS = 86_400_000;
const MAX_READ_TASKS = 500;

export interface DroppedTasks {
  readonly tasks: readonly TaskEntry[];
  /** Why a node's tasks of the last hour could not be read, as a phrase, by the node's name. */
  readonly failures: ReadonlyMap<string, string>;
}

/**
 * Makes one call for each node whose listed tasks reach back neither far enough nor to its boot.
 *
 * @param lookBackMs How far back the caller needs the tasks. It counts as an hour at least, and a day at most.
 */
export async function readDroppedTasks(
  reader: BoundReader,
  listed: readonly TaskEntry[],
  nodes: readonly OnlineNode[],
  proxmoxTime: number,
  lookBackMs: number,
): Promise<DroppedTasks> {
  const listedSince = completeSince(listed);
  const upids = new Set(listed.map(({ upid }) => upid));
  const since = Math.max(0, Math.floor((proxmoxTime - MAX_TASK_AGE_MS) / 1_000));
  const failures = new Map<string, string>();

  async function droppedOn({ name, uptimeSeconds }: OnlineNode): Promise<readonly TaskEntry[]> {
    const bootTime = listedBootTime(uptimeSeconds, proxmoxTime) ?? 0;
    const covers = (periodMs: number) => listedSince(name) < Math.max(bootTime, proxmoxTime - periodMs);
    if (covers(RECENT_MOVE_MS) && covers(Math.min(lookBackMs, MAX_TASK_AGE_MS))) return [];
    const read = reader.read(taskList, apiPath('nodes', name, 'tasks'), { since, limit: MAX_READ_TASKS });
    const result = await orError(ifRecorded(read), reader.signal);
    if (!isOperatorError(result)) return result?.data.filter(({ upid }) => !upids.has(upid)) ?? [];
    if (!covers(RECENT_MOVE_MS)) failures.set(name, asPhrase(result.message));
    return [];
  }

  return { tasks: (await Promise.all(nodes.map(droppedOn))).flat(), failures };
}

/** Returns a lookup of the time after which a list has all tasks of a node. Only a full list may lack any. */
export function completeSince(tasks: readonly TaskEntry[]): (node: string) => number {
  const times = new Map<string, number>();
  for (const [node, own] of Map.groupBy(tasks, (task) => task.node)) {
    const firstEnd = own.reduce((first, { endtime = first }) => Math.min(first, endtime), Infinity);
    if (own.length >= LISTED_TASKS_PER_NODE) times.set(node, firstEnd * 1_000);
  }
  return (node) => times.get(node) ?? -Infinity;
}
