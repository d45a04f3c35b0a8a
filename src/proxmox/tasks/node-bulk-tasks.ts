import type { TaskEntry } from '../responses/cluster.ts';

/** A running task that works through the guests that its node had at the start. */
export interface NodeBulkTask {
  readonly node: string;
  readonly type: string;
  /** The action's name in Proxmox's web UI. */
  readonly action: string;
}

const BULK_ACTIONS: ReadonlyMap<string, string> = new Map([
  ['migrateall', 'Bulk Migrate'],
  ['suspendall', 'Bulk Suspend'],
]);

export function nodeBulkTasks(running: readonly TaskEntry[]): readonly NodeBulkTask[] {
  return running.flatMap(({ node, type }) => {
    const action = BULK_ACTIONS.get(type);
    return action === undefined ? [] : [{ node, type, action }];
  });
}
