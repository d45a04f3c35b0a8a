import type { Inventory } from '../../../src/proxmox/inventory/inventory.ts';
import type { ListedMigration } from '../../../src/proxmox/inventory/listed-migrations.ts';
import type { FakeTask } from './fake-task.ts';

/** Returns what an inventory derives from the list of tasks. */
export function listedTasks(
  listed: readonly FakeTask[],
  now: number,
): Pick<Inventory, 'listedMigrations' | 'taskReadFailures' | 'nodeBulkTasks' | 'failedStarts'> {
  return {
    listedMigrations: listedMigrations(listed, now),
    taskReadFailures: new Map(),
    nodeBulkTasks: [],
    failedStarts: [],
  };
}

function listedMigrations(listed: readonly FakeTask[], now: number): readonly ListedMigration[] {
  return listed.flatMap((task): readonly ListedMigration[] => {
    const { vmid, source, target, startTime, endTime } = task;
    const asking = task.request === undefined ? task : listed.find(({ upid }) => upid === task.request);
    if (task.taskType === 'hamigrate' || asking === undefined) return [];
    const move = {
      vmid,
      user: asking.user,
      source,
      startTime,
      cause: asking.vmid === vmid ? 'User' : 'Companion',
    } as const;
    if (endTime > now) return [{ ...move, state: 'Running' }];
    return task.moves ? [{ ...move, state: 'Succeeded', endTime, target }] : [];
  });
}
