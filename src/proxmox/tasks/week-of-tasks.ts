import { DAY_MS } from '../../lib/duration.ts';
import { type TaskEntry, taskList } from '../responses/cluster.ts';
import { apiPath, type BoundReader } from '../responses/reader.ts';

/** This is more than a node keeps. */
const MAX_TASKS = 2_000;

/** Reads the tasks that a node has run within a week. `now` is on the Proxmox clock. */
export async function readWeekOfTasks(
  node: string,
  now: number,
  reader: BoundReader,
): Promise<readonly TaskEntry[]> {
  const secondsAgo = (days: number) => Math.max(0, Math.floor((now - days * DAY_MS) / 1_000));
  // Proxmox filters tasks by their start, and a backup that began earlier may reach into the week.
  const query = { source: 'all', since: secondsAgo(14), limit: MAX_TASKS };
  const { data } = await reader.read(taskList, apiPath('nodes', node, 'tasks'), query);
  return data.filter(({ type, starttime }) => type === 'vzdump' || starttime >= secondsAgo(7));
}
