import type { HaRule, HaService } from '../../balancing/model/high-availability.ts';
import { partnersByRules } from '../../balancing/rules/ha-implied-rules.ts';
import { ascending, partition } from '../../lib/collections.ts';
import type { TaskEntry } from '../responses/cluster.ts';
import { HA_PICKUP_TIMEOUT_MS, HA_USER, isMigrateTask, parseUpid, parseVmid } from '../responses/upid.ts';
import { DELETE_TASK_TYPES } from '../tasks/deletions.ts';
import { INCONCLUSIVE_EXIT_STATUSES, succeeded } from '../tasks/tasks.ts';
import { completeSince } from './dropped-tasks.ts';

/** A migration of any user that is under way or has moved its guest. Times use the Proxmox clock. */
export type ListedMigration = {
  readonly vmid: number;
  readonly user: string;
  readonly source: string;
  readonly startTime: number;
  /**
   * Why the guest moves:
   *
   * - `User`: the user has asked for this guest;
   * - `Companion`: HA takes the guest along with one that the user has asked for;
   * - `Ha`: no task shows a request, so HA has decided itself, or was asked through `ha-manager` or its own API;
   * - `Unknown`: the task may be HA's, but the list may have dropped its request, or the guest has been deleted.
   */
  readonly cause: 'User' | 'Companion' | 'Ha' | 'Unknown';
} & (
  | { readonly state: 'Running' }
  /** `target` is unknown if the guest is no longer listed. */
  | { readonly state: 'Succeeded'; readonly endTime: number; readonly target: string | undefined }
);

/** What is known of the guests, also of those whose statistics could not be read. */
interface GuestFacts {
  nodeOf(vmid: number): string | undefined;
  serviceOf(vmid: number): HaService | undefined;
  readonly rules: readonly HaRule[];
}

/** How long a request may wait while HA migrates nothing off its node. After that, HA is taken to have ignored it. */
const MAX_QUEUE_MS = 600_000;

type ListedTask = ReturnType<typeof migrateTasks>[number];

/**
 * Returns the migrations in a task list. HA runs each migration as root, so the `hamigrate` task that has requested
 * it names the user (docs/development/proxmox-api.md §6.4). No task causes a scan of the list, which may be huge.
 */
export function listMigrations(
  tasks: readonly TaskEntry[],
  { nodeOf, serviceOf, rules }: GuestFacts,
  proxmoxTime: number,
): readonly ListedMigration[] {
  const [allRequests, moves] = partition(migrateTasks(tasks), ({ type }) => type === 'hamigrate');
  const requests = allRequests.filter(hasNotFailed);
  const requestOf = matchRequests(requests, moves, partnersByRules(rules));
  const movesOf = Map.groupBy(moves, ({ vmid }) => vmid);
  const listedSince = completeSince(tasks);
  const deleted = new Set(
    tasks.flatMap(({ type, id }) => (DELETE_TASK_TYPES.includes(type) ? parseVmid(id) : [])),
  );

  function originOf(task: ListedTask): Pick<ListedMigration, 'user' | 'cause'> {
    const { vmid, type, user, node, startTime } = task;
    if (type === 'hamigrate' || user !== HA_USER) return { user, cause: 'User' };
    const request = requestOf.get(task);
    if (request) return { user: request.user, cause: request.vmid === vmid ? 'User' : 'Companion' };
    if (deleted.has(vmid) && nodeOf(vmid) === undefined) return { user, cause: 'Unknown' };
    if (serviceOf(vmid) === undefined) return { user, cause: 'User' };
    return { user, cause: listedSince(node) < startTime - HA_PICKUP_TIMEOUT_MS ? 'Ha' : 'Unknown' };
  }

  /** Only a task's log names its target, but the guest has stayed there until its next migration. */
  function fromMove(task: ListedTask, next?: ListedTask): readonly ListedMigration[] {
    const { vmid, node: source, startTime, endTime, status = '' } = task;
    const move = { vmid, source, startTime, ...originOf(task) };
    if (endTime === undefined) return [{ ...move, state: 'Running' }];
    const target = next?.node ?? nodeOf(vmid);
    const hasMoved = succeeded(status) || (INCONCLUSIVE_EXIT_STATUSES.includes(status) && target !== source);
    return hasMoved ? [{ ...move, state: 'Succeeded', endTime, target }] : [];
  }

  /** A request stands in for HA's task until that task is listed. */
  function fromRequest(request: ListedTask): readonly ListedMigration[] {
    const { vmid, user, node: source, startTime } = request;
    const [node, lastMove] = [nodeOf(vmid), movesOf.get(vmid)?.at(-1)];
    if (node === undefined || (lastMove && lastMove.startTime >= startTime)) return [];
    if (node !== source) return fromMove(request);
    const isLeaving = ['migrate', 'relocate'].includes(serviceOf(vmid)?.state ?? '');
    const isQueued = isLeaving || Math.abs(proxmoxTime - startTime) < HA_PICKUP_TIMEOUT_MS;
    return isQueued ? [{ vmid, user, source, startTime, cause: 'User', state: 'Running' }] : [];
  }

  return [
    ...[...movesOf.values()].flatMap((own) => own.flatMap((task, at) => fromMove(task, own[at + 1]))),
    ...requests.flatMap(fromRequest),
  ];
}

function hasNotFailed({ endTime, status }: ListedTask): boolean {
  return endTime === undefined || succeeded(status);
}

/**
 * Whether somebody else is behind the migration. HA's tasks run as root, which may be our user too.
 *
 * @param ownUser The Proxmox user that only we migrate as, if there is one.
 */
export function isForeign({ user, cause }: ListedMigration, ownUser: string | undefined): boolean {
  return cause === 'Ha' || cause === 'Unknown' || user !== ownUser;
}

/** Returns the migrate tasks, the oldest first. */
function migrateTasks(tasks: readonly TaskEntry[]) {
  return tasks
    .flatMap(({ upid, type, id, endtime, status }) => {
      const [task, vmid] = [isMigrateTask(type) && parseUpid(upid), parseVmid(id)];
      if (!task || vmid === undefined) return [];
      return [{ ...task, type, vmid, status, endTime: endtime === undefined ? undefined : endtime * 1_000 }];
    })
    .sort(ascending(({ startTime }) => startTime));
}

/** Maps each of HA's tasks to its request. A request explains the next task of its guest, and of each companion. */
function matchRequests(
  requests: readonly ListedTask[],
  moves: readonly ListedTask[],
  companionsOf: (vmid: number) => readonly number[],
): ReadonlyMap<ListedTask, ListedTask> {
  const busySince = startsOfSeries(moves);
  const requestOf = new Map<ListedTask, ListedTask>();
  const lastTasks = new Map<number, ListedTask>();
  /** Guests that HA keeps together share one entry, with the last request for any of them. */
  const groups = new Map<number, { request?: ListedTask }>();
  for (const task of [...requests, ...moves].sort(ascending(({ startTime }) => startTime))) {
    const { vmid, type, startTime } = task;
    const group = groups.get(vmid) ?? {};
    if (!groups.has(vmid)) for (const member of [vmid, ...companionsOf(vmid)]) groups.set(member, group);
    const last = lastTasks.get(vmid);
    lastTasks.set(vmid, task);
    if (type === 'hamigrate') {
      group.request = task;
      continue;
    }
    const own = last?.type === 'hamigrate' ? last : undefined;
    const shared =
      group.request && group.request.startTime > (last?.startTime ?? 0) ? group.request : undefined;
    const earliest = (busySince.get(task) ?? startTime) - MAX_QUEUE_MS;
    const request = [own, shared].find((each) => each && each.startTime >= earliest);
    if (request) requestOf.set(task, request);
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
