import type { MigrationEntry } from '../../api/generated/balance-policy.ts';
import type { ListedRun } from '../../api/generated/pve-cluster.ts';
import type { ClusterIdentity } from '../../proxmox/access/identity.ts';
import { MAX_NODE_CLOCK_SKEW_MS } from '../../proxmox/responses/clock-skew.ts';
import type { MigrateTask } from '../../proxmox/tasks/tasks.ts';
import type { MigrationContext } from '../migration-context.ts';
import { type HistoryRecord, hasMove } from '../record/cluster-history.ts';
import type { GuestMove } from '../record/companions.ts';
import { adoptedEntry } from './adoption.ts';

type SearchContext = Pick<MigrationContext, 'proxmox' | 'signal'> & ClusterIdentity;

/**
 * Finds the migrations that a run has started, after their entries were deleted with the run's owner. They are the tasks
 * of our Proxmox user that the history lacks. Throws if a source node does not respond.
 *
 * @param record Returns the present record. Another owner may start to migrate the same guests during the search.
 */
export async function readRunTasks(
  context: SearchContext,
  run: ListedRun,
  record: () => HistoryRecord,
): Promise<readonly MigrationEntry[]> {
  const { proxmox, signal } = context;
  const inventory = await proxmox.readInventory(signal);
  const entries: MigrationEntry[] = [];
  for (const move of run.moves) {
    const { vmid, source: node, target } = move;
    // Any type will do for a deleted guest, because its tasks are listed whatever its type was.
    const type = inventory.cluster.guests.find((guest) => guest.vmid === vmid)?.type ?? 'qemu';
    const { tasks } = await proxmox.listMigrateTasks({ vmid, type, node }, signal);
    const task = tasks.findLast(
      (each) => each.user === proxmox.user && belongsToRun(each, move, run, record()),
    );
    // Only a task that names another target is skipped. One that has failed early names none, and yields undefined.
    if (!task || (await proxmox.taskTargets(task.upid, target, signal)) === false) continue;
    const entry = adoptedEntry(context, { ...task, type, target }, inventory);
    if (entry) entries.push(entry);
  }
  return entries;
}

function belongsToRun(
  task: MigrateTask,
  move: GuestMove,
  run: ListedRun,
  { history = [], runs = [] }: HistoryRecord,
): boolean {
  const runStart = Date.parse(run.startTime);
  const isOfLaterRun = runs.some((other) => {
    const otherStart = Date.parse(other.startTime);
    return otherStart > runStart && task.startTime >= otherStart && hasMove(other, move);
  });
  const isRecorded = history.some(({ upid }) => upid === task.upid);
  return task.startTime >= runStart - MAX_NODE_CLOCK_SKEW_MS && !isOfLaterRun && !isRecorded;
}
