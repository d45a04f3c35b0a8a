import { ascending, maxBy } from '../../lib/collections.ts';
import { isRunning, type TaskEntry } from '../responses/cluster.ts';
import type { GuestOnNode } from '../responses/guest-responses.ts';
import type { BoundReader } from '../responses/reader.ts';
import { parseUpid } from '../responses/upid.ts';
import { readNodeTasks, readTaskList, succeeded } from '../tasks/tasks.ts';
import { START_TASK_TYPES, STOP_TASK_TYPES } from './restart.ts';

/**
 * Reconstructs from a node's tasks what its reboot has interrupted, if nobody was looking at the time
 * (docs/development/proxmox-api.md §14.2). All times are on Proxmox's clock.
 */

/** The time in which a node stopped its guests. */
export interface Shutdown {
  readonly startTime: number;
  /** Undefined while the node is still stopping guests. */
  readonly endTime: number | undefined;
}

/** Returns the node's shutdowns since `since`, oldest first. A bulk stop by root looks like a shutdown. */
export async function readShutdowns(
  reader: BoundReader,
  node: string,
  since: number,
): Promise<readonly Shutdown[]> {
  const tasks = await readNodeTasks(reader, node, { source: 'all', typefilter: 'stopall' });
  return tasks
    .filter(({ type, upid }) => type === 'stopall' && parseUpid(upid)?.user === 'root@pam')
    .map((task) => ({
      startTime: task.starttime * 1_000,
      endTime: isRunning(task) ? undefined : (task.endtime ?? task.starttime) * 1_000,
    }))
    .filter(({ startTime }) => startTime >= since)
    .sort(ascending(({ startTime }) => startTime));
}

export interface UnseenBoot {
  readonly guests: readonly GuestOnNode[];
  /** The VMIDs of the guests that ran on the node at `since`. */
  readonly running: readonly number[];
  readonly since: number;
  readonly shutdowns: readonly Shutdown[];
  readonly bootTime: number;
}

/** Returns the VMIDs of the guests that ran until their node went down. Users may have started or stopped some. */
export async function readInterruptedGuests(
  reader: BoundReader,
  boot: UnseenBoot,
): Promise<readonly number[]> {
  const interrupted = await Promise.all(
    boot.guests.map(async (guest) => {
      const { entries } = await readTaskList(reader, guest);
      return wasInterrupted(guest.vmid, entries, boot) ? [guest.vmid] : [];
    }),
  );
  return interrupted.flat();
}

function wasInterrupted(
  vmid: number,
  tasks: readonly TaskEntry[],
  { running, since, shutdowns, bootTime }: UnseenBoot,
): boolean {
  const changes = tasks.flatMap(({ type, starttime, status }) => {
    const time = starttime * 1_000;
    if (time < since || time >= bootTime) return [];
    if (START_TASK_TYPES.includes(type)) return succeeded(status) ? [{ time, hasRun: true }] : [];
    if (!STOP_TASK_TYPES.includes(type)) return [];
    const isByShutdown = shutdowns.some(
      ({ startTime, endTime = time }) => startTime <= time && time <= endTime,
    );
    return isByShutdown || succeeded(status) ? [{ time, hasRun: isByShutdown }] : [];
  });
  return maxBy(changes, ({ time }) => time)?.hasRun ?? running.includes(vmid);
}
