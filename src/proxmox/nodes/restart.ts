import { fieldsOf } from '../../lib/fields.ts';
import { type Post, toWriteResult, UNEXPECTED_RESPONSE_TEXT, type WriteResult } from '../client/client.ts';
import { isRunning, type TaskEntry } from '../responses/cluster.ts';
import { type GuestOnNode, guestPath, vmConfig } from '../responses/guest-responses.ts';
import { isSet } from '../responses/lenient.ts';
import { apiPath, type BoundReader } from '../responses/reader.ts';
import { parseUpid } from '../responses/upid.ts';
import { readNodeTasks, readTaskList, succeeded } from '../tasks/tasks.ts';
import type { Restart, StoppedGuests } from './node-power.ts';

/**
 * The Proxmox requests for starting guests again after their node has rebooted
 * (docs/development/proxmox-api.md §14.2, §14.3).
 */

const START_TASK_TYPES: readonly string[] = ['qmstart', 'vzstart'];
const STOP_TASK_TYPES: readonly string[] = ['qmshutdown', 'qmstop', 'vzshutdown', 'vzstop'];

/** Starts guests in their startup order, in one task. Sends the request at most once, and never throws. */
export async function startGuests(
  post: Post,
  { node, vmids }: { readonly node: string; readonly vmids: readonly number[] },
): Promise<WriteResult> {
  // Without `force`, Proxmox starts only guests with `onboot`.
  const outcome = await post(apiPath('nodes', node, 'startall'), { vms: vmids.join(','), force: 1 });
  return toWriteResult(outcome, `the start of guests on ${node}`, (upid) =>
    typeof upid === 'string' && parseUpid(upid) ? {} : UNEXPECTED_RESPONSE_TEXT,
  );
}

export async function readRestarts(
  reader: BoundReader,
  { node, guests, since }: StoppedGuests,
): Promise<ReadonlyMap<number, Restart>> {
  const read = async (type: string) => {
    const tasks = await readNodeTasks(reader, node, { source: 'all', typefilter: type });
    return newestFirst(tasks, [type], since / 1_000);
  };
  const [stopAll, [start]] = await Promise.all([read('stopall'), read('startall')]);
  // Find the `stopall` task of the node's shutdown. Users can run `stopall` too, so pick the earliest such
  // task that root ran.
  const shutdown = stopAll.findLast(({ upid }) => parseUpid(upid)?.user === 'root@pam');
  const restarts = await Promise.all(
    guests.map(async (guest) => {
      const { entries } = await readTaskList(reader, guest);
      const restart = restartOf(entries, shutdown?.starttime, since / 1_000);
      const isQueued = restart.kind === 'Down' && start !== undefined && isRunning(start);
      return [guest.vmid, isQueued ? ({ kind: 'Starting' } as const) : restart] as const;
    }),
  );
  return new Map(restarts);
}

/**
 * Derives a guest's restart state from its tasks.
 *
 * @param shutdownSeconds When the node started to stop its guests; undefined if it lost power before that.
 */
function restartOf(
  tasks: readonly TaskEntry[],
  shutdownSeconds: number | undefined,
  sinceSeconds: number,
): Restart {
  const [start] = newestFirst(tasks, START_TASK_TYPES, shutdownSeconds ?? sinceSeconds);
  if (start) {
    if (isRunning(start)) return { kind: 'Starting' };
    const status = start.status ?? 'unexpected status';
    return succeeded(status) ? { kind: 'LeftAlone' } : { kind: 'Failed', message: status };
  }
  const [stop] = newestFirst(tasks, STOP_TASK_TYPES, sinceSeconds);
  // Without a successful stop task, the guest was still running when the node rebooted, so it needs a start.
  if (!stop || !succeeded(stop.status ?? '')) return { kind: 'Down' };
  const stoppedBefore = stop.starttime < (shutdownSeconds ?? Number.POSITIVE_INFINITY);
  return { kind: stoppedBefore ? 'LeftAlone' : 'Down' };
}

function newestFirst(tasks: readonly TaskEntry[], types: readonly string[], sinceSeconds: number) {
  return tasks
    .filter(({ upid, starttime }) => types.includes(parseUpid(upid)?.type ?? '') && starttime >= sinceSeconds)
    .sort((one, other) => other.starttime - one.starttime);
}

/** Reads a VM's SMBIOS UUID. Returns undefined if its configuration has none. */
export async function readSystemUuid(reader: BoundReader, guest: GuestOnNode): Promise<string | undefined> {
  const { data } = await reader.read(vmConfig, guestPath(guest, 'config'), { current: 1 });
  return /(?:^|,)uuid=([0-9a-f-]{36})(?:,|$)/i.exec(String(data.smbios1))?.[1]?.toLowerCase();
}

/**
 * Returns the VMIDs of the guests that have `onboot` set. Proxmox starts these guests when their node boots,
 * even if a user had stopped them.
 */
export async function readOnbootGuests(reader: BoundReader, guests: readonly GuestOnNode[]) {
  const results = await Promise.all(
    guests.map(async (guest) => {
      const { data } = await reader.get(guestPath(guest, 'config'));
      return isSet(fieldsOf(data).onboot) ? [guest.vmid] : [];
    }),
  );
  return results.flat();
}
