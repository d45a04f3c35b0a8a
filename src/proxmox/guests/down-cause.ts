import { ascending, maxBy, minBy } from '../../lib/collections.ts';
import { isRunning, type TaskEntry } from '../responses/cluster.ts';
import type { GuestOnNode } from '../responses/guest-responses.ts';
import type { BoundReader } from '../responses/reader.ts';
import { isMigrateTask, parseUpid } from '../responses/upid.ts';
import { isNeedlessStart } from '../tasks/failed-start.ts';
import { failureCause } from '../tasks/failure-cause.ts';
import { DOWN_TASK_TYPES, POWER_ON_TASK_TYPES } from '../tasks/power-tasks.ts';
import { readLogTail } from '../tasks/task-log.ts';
import { hasFailed, readTaskList, succeeded } from '../tasks/tasks.ts';

/** Why a guest is stopped or paused on its node. */
export type DownCause = PowerCause & {
  /** Set if a migration from this node has succeeded since the guest's last start or stop. */
  readonly hasMigrated?: true;
};

/** What a guest's last start or stop says. */
type PowerCause =
  /** A task is starting or stopping the guest right now. */
  | { readonly kind: 'Pending' }
  /** The guest's last start failed. `errorText` is the cause. */
  | { readonly kind: 'StartFailed'; readonly errorText: string | undefined }
  /** A user stopped, paused or hibernated the guest. `user` is `user@realm` or `user@realm!token`. */
  | { readonly kind: 'Intended'; readonly user: string }
  /** A shutdown has outlasted its task. It explains a guest that is stopped, but not one that is paused. */
  | { readonly kind: 'ShutdownTimedOut' }
  /** There is no matching task: the guest crashed, was never resumed, or shut itself down. */
  | { readonly kind: 'Unexplained' };

/** The tasks after which a guest runs. */
const UP_TASK_TYPES = [...POWER_ON_TASK_TYPES, 'qmresume', 'vzresume', 'qmreboot', 'vzreboot'];
/** The exit statuses of a shutdown task that gave up waiting, for a VM and for a container. */
const SHUTDOWN_TIMEOUT = /^(?:VM quit\/powerdown failed|container did not stop)/;

/**
 * Determines why a guest is down from its most recent start or stop task on its node.
 *
 * @param since Proxmox time, in milliseconds since the epoch. Older tasks predate the guest's arrival on the
 *   node and are ignored.
 */
export async function readDownCause(
  reader: BoundReader,
  guest: GuestOnNode,
  since: number,
): Promise<DownCause> {
  const tasks = await readTasksSince(reader, guest, since);
  // Skip the failed stop tasks that never reached the guest.
  const powerTasks = tasks.filter(
    ({ type, status }) =>
      UP_TASK_TYPES.includes(type) ||
      (DOWN_TASK_TYPES.includes(type) && (!hasFailed(status) || SHUTDOWN_TIMEOUT.test(status ?? ''))),
  );
  const newest = maxBy(powerTasks, ({ starttime }) => starttime);
  const hasMigrated = tasks.some(
    (task) =>
      effectOf(task) === 'Leave' && succeeded(task.status) && task.starttime > (newest?.starttime ?? 0),
  );
  return { ...(await readPowerCause(reader, newest)), ...(hasMigrated && { hasMigrated }) };
}

async function readPowerCause(reader: BoundReader, newest: TaskEntry | undefined): Promise<PowerCause> {
  if (!newest) return { kind: 'Unexplained' };
  if (isRunning(newest)) return { kind: 'Pending' };
  if (DOWN_TASK_TYPES.includes(newest.type)) {
    if (hasFailed(newest.status)) return { kind: 'ShutdownTimedOut' };
    return { kind: 'Intended', user: parseUpid(newest.upid)?.user ?? '' };
  }
  if (!hasFailed(newest.status) || isNeedlessStart(newest)) return { kind: 'Unexplained' };
  const log = await readLogTail(reader, newest.upid);
  return { kind: 'StartFailed', errorText: failureCause(log) ?? newest.status };
}

/** Why a running guest was last down: not at all, because of a user, or because it crashed. */
export type RestartCause = 'None' | 'User' | 'Crash';

/**
 * Determines from its tasks whether a running guest has been restarted. A start without an earlier stop follows a
 * crash.
 *
 * @param period Tasks before `since` are ignored. A first start until `upSince` is the guest's arrival, or the boot.
 */
export async function readRestartCause(
  reader: BoundReader,
  guest: GuestOnNode,
  { since, upSince }: { readonly since: number; readonly upSince: number },
): Promise<RestartCause> {
  // Proxmox lists the newest task first, which decides between tasks of the same second.
  const tasks = (await readTasksSince(reader, guest, since)).toReversed();
  let cause: RestartCause = 'None';
  let isUp: boolean | undefined;
  let rebootEnd = Number.NEGATIVE_INFINITY;
  for (const task of tasks.sort(ascending(({ starttime }) => starttime))) {
    const wasUp = isUp ?? task.starttime * 1_000 > upSince;
    const effect = effectOf(task);
    // HA may start a container while its reboot has it stopped.
    if (effect === 'Boot' && wasUp && task.starttime > rebootEnd) cause = 'Crash';
    if ((effect === 'Stop' || effect === 'Reboot') && wasUp) cause = 'User';
    if (effect === 'Reboot') rebootEnd = task.endtime ?? Number.POSITIVE_INFINITY;
    if (effect !== undefined) isUp = effect !== 'Stop' && effect !== 'Leave';
  }
  return cause;
}

/**
 * Returns what a task does to its guest. `Reboot` ends with the guest running, so it explains no later start. After
 * `Leave`, the next start is the guest's return.
 */
function effectOf({ type, status }: TaskEntry): 'Boot' | 'Stop' | 'Reboot' | 'Resume' | 'Leave' | undefined {
  // A VM's reboot is a stop, which a start task follows. A stop that has timed out may still have worked.
  if (DOWN_TASK_TYPES.includes(type) || type === 'qmreboot') return 'Stop';
  if (hasFailed(status)) return type === 'vzreboot' ? 'Stop' : undefined;
  if (type === 'vzreboot' || type === 'qmreset') return 'Reboot';
  if (type === 'qmresume' || type === 'vzresume') return 'Resume';
  if (isMigrateTask(type)) return type === 'hamigrate' ? undefined : 'Leave';
  return POWER_ON_TASK_TYPES.includes(type) ? 'Boot' : undefined;
}

/**
 * Returns when the guest was last started, reset or resumed, in Proxmox time. Undefined if that was before `since`, or
 * if a stop has been requested afterwards.
 */
export async function readLastStartTime(
  reader: BoundReader,
  guest: GuestOnNode,
  since: number,
): Promise<number | undefined> {
  const tasks = (await readTasksSince(reader, guest, since)).filter((task) => effectOf(task) !== undefined);
  const newest = maxBy(tasks, ({ starttime }) => starttime);
  if (!newest || effectOf(newest) === 'Stop' || effectOf(newest) === 'Leave') return undefined;
  return newest.starttime * 1_000;
}

/**
 * Returns when the last migration that took the guest off its node ended, in Proxmox time. That is infinite while the
 * task runs, and undefined if the guest left without one, as it does when HA recovers it.
 */
export async function readDepartureTime(
  reader: BoundReader,
  guest: GuestOnNode,
  since: number,
): Promise<number | undefined> {
  const ends = (await readTasksSince(reader, guest, since))
    .filter(({ type }) => isMigrateTask(type))
    .map(({ endtime = Number.POSITIVE_INFINITY }) => endtime * 1_000);
  return ends.length === 0 ? undefined : Math.max(...ends);
}

/**
 * Returns when the guest's first migration from this node since `since` ended, in Proxmox time. Undefined unless that
 * migration has succeeded. A request to HA moves nothing, so it does not count.
 */
export async function readHandoverTime(
  reader: BoundReader,
  guest: GuestOnNode,
  since: number,
): Promise<number | undefined> {
  const migrations = (await readTasksSince(reader, guest, since)).filter(
    ({ type }) => isMigrateTask(type) && type !== 'hamigrate',
  );
  const { status, endtime } = minBy(migrations, ({ starttime }) => starttime) ?? {};
  return succeeded(status) && endtime !== undefined ? endtime * 1_000 : undefined;
}

async function readTasksSince(reader: BoundReader, guest: GuestOnNode, since: number) {
  const { entries } = await readTaskList(reader, guest);
  return entries.filter((entry) => entry.id === String(guest.vmid) && entry.starttime * 1_000 >= since);
}
