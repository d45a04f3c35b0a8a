import type { Cluster } from '../../balancing/model/cluster.ts';
import { isRunning, type TaskEntry, taskList } from '../responses/cluster.ts';
import type { BoundReader } from '../responses/reader.ts';

/**
 * A running Bulk Shutdown or Bulk Suspend of the datacenter. It looks for each guest on the node that the guest had
 * at the start, so a guest that migrates meanwhile keeps running (docs/development/proxmox-api.md §14.2).
 */
export interface BulkShutdown {
  /** The action's name in Proxmox's web UI. */
  readonly action: string;
  /** The node that runs the task. The guests may be on any node. */
  readonly node: string;
}

const ACTIONS: ReadonlyMap<string, string> = new Map([
  ['bulk-shutdown', 'Bulk Shutdown'],
  ['bulk-suspend', 'Bulk Suspend'],
]);

/** Ignores the tasks of offline nodes, because Proxmox lists those as running forever. */
export function findBulkShutdown(
  tasks: readonly TaskEntry[],
  nodes: Cluster['nodes'],
): BulkShutdown | undefined {
  for (const task of tasks) {
    const action = ACTIONS.get(task.type);
    if (action === undefined || !isRunning(task)) continue;
    if (nodes.some(({ name, availability }) => name === task.node && availability !== 'Offline'))
      return { action, node: task.node };
  }
  return undefined;
}

export async function readBulkShutdown(
  reader: BoundReader,
  nodes: Cluster['nodes'],
): Promise<BulkShutdown | undefined> {
  return findBulkShutdown((await reader.read(taskList, '/cluster/tasks')).data, nodes);
}
