import type { Cluster } from '../../balancing/model/cluster.ts';
import { partnersByRules } from '../../balancing/rules/ha-implied-rules.ts';
import { ascending, partition } from '../../lib/collections.ts';
import type { TaskEntry } from '../responses/cluster.ts';
import { HA_PICKUP_TIMEOUT_MS, HA_USER, isMigrateTask, parseUpid, parseVmid } from '../responses/upid.ts';
import { succeeded } from '../tasks/tasks.ts';
import { mayLackTasksSince } from './dropped-tasks.ts';

/** A successful migration in Proxmox's list of recent tasks. */
export interface ListedMigration {
  readonly vmid: number;
  readonly user: string;
  /** On the Proxmox clock. */
  readonly endTime: number;
  /** The node that the guest left. A request to HA does not show that node. */
  readonly source: string | undefined;
  /**
   * Why the guest moved:
   *
   * - `User`: the user has asked for this guest;
   * - `Companion`: HA has taken the guest along with one that the user has asked for;
   * - `Ha`: no task shows a request, so HA has decided itself, or was asked through `ha-manager` or its own API.
   */
  readonly cause: 'User' | 'Companion' | 'Ha';
}

/** How long a request may wait while HA migrates nothing off its node. After that, HA is taken to have ignored it. */
const MAX_QUEUE_MS = 600_000;

export type ListedTask = ReturnType<typeof migrateTasks>[number];

/**
 * Returns the successful migrations of all users. HA runs each migration as root, so the `hamigrate` task that has
 * requested it stands in for HA's task (docs/development/proxmox-api.md §6.4).
 */
export function endedMigrations(
  tasks: readonly TaskEntry[],
  { guests, ha }: Pick<Cluster, 'guests' | 'ha'>,
): readonly ListedMigration[] {
  const [allRequests, moves] = partition(migrateTasks(tasks), ({ type }) => type === 'hamigrate');
  const requests = allRequests.filter(({ status }) => succeeded(status));
  const requestOf = matchRequests(requests, moves, partnersByRules(ha.rules));
  const haVmids = new Set(guests.flatMap((guest) => (guest.ha === undefined ? [] : [guest.vmid])));
  const byNode = Map.groupBy(tasks, ({ node }) => node);
  return [...moves, ...requests].flatMap((task): readonly ListedMigration[] => {
    const { vmid, type, node, user, status, endTime } = task;
    if (endTime === undefined || !succeeded(status)) return [];
    const listed = { vmid, user, endTime, source: type === 'hamigrate' ? undefined : node };
    const request = requestOf.get(task);
    if (request) return request.vmid === vmid ? [] : [{ ...listed, user: request.user, cause: 'Companion' }];
    if (type === 'hamigrate' || user !== HA_USER || !haVmids.has(vmid)) return [{ ...listed, cause: 'User' }];
    const mayLackRequest = mayLackTasksSince(task.startTime - HA_PICKUP_TIMEOUT_MS, byNode.get(node) ?? []);
    return mayLackRequest ? [] : [{ ...listed, cause: 'Ha' }];
  });
}

/**
 * Whether somebody else is behind the migration. HA's tasks run as root, which may be our user too.
 *
 * @param ownUser The Proxmox user that only we migrate as, if there is one.
 */
export function isForeign({ user, cause }: ListedMigration, ownUser: string | undefined): boolean {
  return cause === 'Ha' || user !== ownUser;
}

/** Returns the migrate tasks, the oldest first. */
export function migrateTasks(tasks: readonly TaskEntry[]) {
  return tasks
    .flatMap(({ upid, type, id, endtime, status }) => {
      const [task, vmid] = [isMigrateTask(type) && parseUpid(upid), parseVmid(id)];
      if (!task || vmid === undefined) return [];
      return [{ ...task, type, vmid, status, endTime: endtime === undefined ? undefined : endtime * 1_000 }];
    })
    .sort(ascending(({ startTime }) => startTime));
}

/** Maps each of HA's tasks to its request. A request explains the next task of its guest, and of each companion. */
export function matchRequests(
  requests: readonly ListedTask[],
  moves: readonly ListedTask[],
  companionsOf: (vmid: number) => readonly number[],
): ReadonlyMap<ListedTask, ListedTask> {
  const byVmid = Map.groupBy(moves, ({ vmid }) => vmid);
  const busySince = startsOfSeries(moves);
  const requestOf = new Map<ListedTask, ListedTask>();
  for (const request of requests) {
    for (const vmid of [request.vmid, ...companionsOf(request.vmid)]) {
      const next = byVmid.get(vmid)?.find(({ startTime }) => startTime >= request.startTime);
      if (next === undefined) continue;
      const idleMs = (busySince.get(next) ?? next.startTime) - request.startTime;
      if (idleMs <= MAX_QUEUE_MS) requestOf.set(next, request);
    }
  }
  return requestOf;
}

/**
 * Maps each migration to the time since which its node has migrated guests without a pause. HA has few workers, so the
 * last request of a Bulk Migrate may wait for hours.
 *
 * @param moves The oldest first.
 */
function startsOfSeries(moves: readonly ListedTask[]): ReadonlyMap<ListedTask, number> {
  const starts = new Map<ListedTask, number>();
  const series = new Map<string, { readonly startTime: number; readonly endTime: number }>();
  for (const move of moves) {
    const { node, startTime, endTime = Number.POSITIVE_INFINITY } = move;
    const last = series.get(node);
    const earlier = last && startTime - last.endTime <= HA_PICKUP_TIMEOUT_MS ? last : { startTime, endTime };
    series.set(node, { startTime: earlier.startTime, endTime: Math.max(earlier.endTime, endTime) });
    starts.set(move, earlier.startTime);
  }
  return starts;
}
