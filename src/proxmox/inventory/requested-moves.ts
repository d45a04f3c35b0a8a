import type { Cluster, Guest } from '../../balancing/model/cluster.ts';
import { partnersByRules } from '../../balancing/rules/ha-implied-rules.ts';
import { indexBy, partition } from '../../lib/collections.ts';
import type { TaskEntry } from '../responses/cluster.ts';
import { HA_PICKUP_TIMEOUT_MS, HA_USER } from '../responses/upid.ts';
import { INCONCLUSIVE_EXIT_STATUSES, succeeded } from '../tasks/tasks.ts';
import { type ListedTask, matchRequests, migrateTasks } from './ended-migrations.ts';

/** A migration that a user has asked for, and that is under way or has moved its guest. Times use the Proxmox clock. */
export type RequestedMove = {
  readonly vmid: number;
  readonly user: string;
  readonly source: string;
  readonly startTime: number;
} & (
  | { readonly state: 'Running' }
  /** `target` is unknown if the guest has been deleted since. */
  | { readonly state: 'Succeeded'; readonly endTime: number; readonly target: string | undefined }
);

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

/** Returns the migrations in the task list, without those that HA has decided itself. */
export function requestedMoves(
  tasks: readonly TaskEntry[],
  { guests, ha }: Pick<Cluster, 'guests' | 'ha'>,
  proxmoxTime: number,
): readonly RequestedMove[] {
  const [allRequests, moves] = partition(migrateTasks(tasks), ({ type }) => type === 'hamigrate');
  const requests = allRequests.filter(hasNotFailed);
  const requestOf = matchRequests(requests, moves, partnersByRules(ha.rules));
  const byVmid = indexBy(guests, ({ vmid }) => vmid);
  const movesOf = Map.groupBy(moves, ({ vmid }) => vmid);

  /** Only a task's log names its target, but the guest has stayed there until its next migration. */
  function nodeAfter({ vmid, startTime }: ListedTask): string | undefined {
    return (movesOf.get(vmid)?.find((each) => each.startTime > startTime) ?? byVmid.get(vmid))?.node;
  }

  function takesGuest(task: ListedTask): boolean {
    return (
      hasNotFailed(task) ||
      (INCONCLUSIVE_EXIT_STATUSES.includes(task.status ?? '') && nodeAfter(task) !== task.node)
    );
  }

  function isRequested(task: ListedTask): boolean {
    return requestOf.has(task) || task.user !== HA_USER || byVmid.get(task.vmid)?.ha === undefined;
  }

  function isQueued({ vmid, node, startTime }: ListedTask): boolean {
    const guest = byVmid.get(vmid);
    if (guest?.node !== node || movesOf.get(vmid)?.some((move) => move.startTime >= startTime)) return false;
    return isLeaving(guest) || Math.abs(proxmoxTime - startTime) < HA_PICKUP_TIMEOUT_MS;
  }

  function moveOf(task: ListedTask): RequestedMove {
    const { vmid, type, node: source, startTime, endTime } = task;
    const move = { vmid, user: (requestOf.get(task) ?? task).user, source, startTime };
    if (endTime === undefined || type === 'hamigrate') return { ...move, state: 'Running' };
    return { ...move, state: 'Succeeded', endTime, target: nodeAfter(task) };
  }

  return [...moves.filter(takesGuest).filter(isRequested), ...requests.filter(isQueued)].map(moveOf);
}

function hasNotFailed({ endTime, status }: ListedTask): boolean {
  return endTime === undefined || succeeded(status);
}

function isLeaving({ ha }: Guest): boolean {
  return ha?.state === 'migrate' || ha?.state === 'relocate';
}
