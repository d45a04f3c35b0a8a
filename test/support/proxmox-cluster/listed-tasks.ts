import type { Inventory } from '../../../src/proxmox/inventory/inventory.ts';
import type { RequestedMove } from '../../../src/proxmox/inventory/requested-moves.ts';
import type { FakeTask } from './fake-task.ts';

/** Returns what an inventory derives from the list of tasks. */
export function listedTasks(
  listed: readonly FakeTask[],
  now: number,
): Pick<Inventory, 'endedMigrations' | 'requestedMoves' | 'taskReadFailures' | 'nodeBulkTasks'> {
  return {
    endedMigrations: listed
      .filter(({ endTime, moves, taskType }) => endTime <= now && moves && taskType !== 'hamigrate')
      .filter(({ request }) => request === undefined)
      .map(({ vmid, user, endTime, source }) => ({ vmid, user, endTime, source, cause: 'User' })),
    requestedMoves: requestedMoves(listed, now),
    taskReadFailures: new Map(),
    nodeBulkTasks: [],
  };
}

function requestedMoves(listed: readonly FakeTask[], now: number): readonly RequestedMove[] {
  return listed.flatMap((task): readonly RequestedMove[] => {
    const { vmid, source, target, startTime, endTime } = task;
    const asking = task.request === undefined ? task : listed.find(({ upid }) => upid === task.request);
    if (task.taskType === 'hamigrate' || asking === undefined) return [];
    const move = { vmid, user: asking.user, source, startTime };
    if (endTime > now) return [{ ...move, state: 'Running' }];
    return task.moves ? [{ ...move, state: 'Succeeded', endTime, target }] : [];
  });
}
