import type { OnlineNode } from '../../balancing/model/cluster.ts';
import { isOperatorError } from '../../lib/errors.ts';
import { asPhrase } from '../../lib/text/sentence.ts';
import { type TaskEntry, taskList } from '../responses/cluster.ts';
import { listedBootTime } from '../responses/node-status.ts';
import { apiPath, type BoundReader, orError, unlessError } from '../responses/reader.ts';

/**
 * Reads the tasks that a busy node has dropped from /cluster/tasks, because they may show that somebody is emptying it
 * (docs/development/decisions/other-actors.md#emptied-nodes). Times use the Proxmox clock.
 */

/** The number of tasks that Proxmox lists for a node, beyond which it drops the oldest. */
const LISTED_TASKS_PER_NODE = 25;
/** How long after its end a migration keeps its source closed. */
export const RECENT_MOVE_MS = 3_600_000;
/** Proxmox filters tasks by their start, and a migration that copies disks may take hours. */
const MAX_TASK_AGE_MS = 86_400_000;
const MAX_READ_TASKS = 500;

export interface DroppedTasks {
  readonly tasks: readonly TaskEntry[];
  /** Why a node's tasks could not be read, as a phrase, by the node's name. */
  readonly failures: ReadonlyMap<string, string>;
}

/** Makes one call for each node whose listed tasks reach back neither an hour nor to its boot. */
export async function readDroppedTasks(
  reader: BoundReader,
  listed: readonly TaskEntry[],
  nodes: readonly OnlineNode[],
  proxmoxTime: number,
): Promise<DroppedTasks> {
  const byNode = Map.groupBy(listed, ({ node }) => node);
  const upids = new Set(listed.map(({ upid }) => upid));
  const since = Math.max(0, Math.floor((proxmoxTime - MAX_TASK_AGE_MS) / 1_000));
  const failures = new Map<string, string>();

  async function droppedOn({ name, uptimeSeconds }: OnlineNode): Promise<readonly TaskEntry[]> {
    const bootTime = listedBootTime(uptimeSeconds, proxmoxTime) ?? 0;
    if (!mayLackTasksSince(Math.max(bootTime, proxmoxTime - RECENT_MOVE_MS), byNode.get(name) ?? []))
      return [];
    const read = reader.read(taskList, apiPath('nodes', name, 'tasks'), { since, limit: MAX_READ_TASKS });
    // A snapshot of an earlier release lacks this response.
    const result = await orError(unlessError(read, 'NotImplemented'), reader.signal);
    if (!isOperatorError(result)) return result?.data.filter(({ upid }) => !upids.has(upid)) ?? [];
    failures.set(name, asPhrase(result.message));
    return [];
  }

  return { tasks: (await Promise.all(nodes.map(droppedOn))).flat(), failures };
}

/** Whether a node's list of tasks is full, and no longer reaches back to that time. */
export function mayLackTasksSince(time: number, ofNode: readonly TaskEntry[]): boolean {
  const isOlder = ({ endtime }: TaskEntry) => endtime !== undefined && endtime * 1_000 < time;
  return ofNode.length >= LISTED_TASKS_PER_NODE && !ofNode.some(isOlder);
}
