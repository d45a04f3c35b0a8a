import { descending } from '../../lib/collections.ts';
import { fieldsOf } from '../../lib/fields.ts';
import {
  type ProxmoxClient,
  toWriteResult,
  UNEXPECTED_RESPONSE_TEXT,
  type WriteResult,
} from '../client/client.ts';
import { isRunning, type TaskEntry } from '../responses/cluster.ts';
import { type GuestOnNode, guestPath, vmConfig } from '../responses/guest-responses.ts';
import { isSet } from '../responses/lenient.ts';
import { apiPath, type BoundReader } from '../responses/reader.ts';
import { parseUpid } from '../responses/upid.ts';
import { isNeedlessStart } from '../tasks/failed-start.ts';
import { DOWN_TASK_TYPES, POWER_OFF_TASK_TYPES, POWER_ON_TASK_TYPES } from '../tasks/power-tasks.ts';
import { readNodeTasks, readTaskList, succeeded } from '../tasks/tasks.ts';
import { readShutdowns } from './shutdowns.ts';

/**
 * The Proxmox requests for starting guests again after their node has rebooted
 * (docs/development/proxmox-api.md §14.2, §14.3).
 */

export interface StoppedGuests {
  readonly node: string;
  readonly guests: readonly GuestOnNode[];
  /** A time before the node started to shut down, by Proxmox's clock. */
  readonly since: number;
  /** Whether the node's own start of its guests may be yet to come. `startall-onboot-delay` postpones that task. */
  readonly mayAwaitOnboot?: boolean;
}

export interface GuestsToStart {
  readonly node: string;
  readonly vmids: readonly number[];
}

export type Restart =
  /** The guest has not been started since the shutdown. */
  | { readonly kind: 'Down' }
  | { readonly kind: 'Starting' }
  /**
   * The guest must not be started. It has been started or restored since the shutdown, or a user stopped it before
   * the shutdown or after a failed start. Proxmox records no task for the stop of a stopped container.
   */
  | { readonly kind: 'LeftAlone' }
  /** The start failed. `message` is the task's exit status. */
  | { readonly kind: 'Failed'; readonly message: string };

/** Starts guests in their startup order, in one task. */
export async function startGuests(
  client: ProxmoxClient,
  { node, vmids }: GuestsToStart,
  signal: AbortSignal,
  maySend: () => boolean,
): Promise<WriteResult> {
  // Without `force`, Proxmox starts only guests with `onboot`.
  const form = { vms: vmids.join(','), force: 1 };
  const outcome = await client.post(apiPath('nodes', node, 'startall'), form, signal, maySend);
  return toWriteResult(outcome, `the start of guests on ${node}`, (upid) =>
    typeof upid === 'string' && parseUpid(upid) ? {} : UNEXPECTED_RESPONSE_TEXT,
  );
}

/** Returns the restart state of the guests that a reboot shut down, by VMID. */
export async function readRestarts(
  reader: BoundReader,
  { node, guests, since, mayAwaitOnboot = false }: StoppedGuests,
): Promise<ReadonlyMap<number, Restart>> {
  const [[shutdown], bulkStarts] = await Promise.all([
    readShutdowns(reader, node, since),
    readNodeTasks(reader, node, { source: 'all', typefilter: 'startall' }),
  ]);
  const [start] = newestFirst(bulkStarts, ['startall'], since);
  const restarts = await Promise.all(
    guests.map(async (guest) => {
      const { entries } = await readTaskList(reader, guest);
      const restart = restartOf(entries, shutdown?.startTime, since);
      const isQueued = restart.kind === 'Down' && (start ? isRunning(start) : mayAwaitOnboot);
      return [guest.vmid, isQueued ? ({ kind: 'Starting' } as const) : restart] as const;
    }),
  );
  return new Map(restarts);
}

/**
 * Derives a guest's restart state from its tasks.
 *
 * @param shutdownTime When the node started to stop its guests; undefined if it lost power before that.
 */
function restartOf(tasks: readonly TaskEntry[], shutdownTime: number | undefined, since: number): Restart {
  const [start] = newestFirst(tasks, POWER_ON_TASK_TYPES, shutdownTime ?? since);
  const [stop] = newestFirst(tasks, DOWN_TASK_TYPES, since);
  // A node's shutdown only powers guests off, so any other task since then is a user's, such as a restore.
  const isUsersTask = stop !== undefined && !POWER_OFF_TASK_TYPES.includes(stop.type);
  if (isUsersTask && stop.starttime * 1_000 >= (shutdownTime ?? since)) return { kind: 'LeftAlone' };
  if (start) {
    if (isRunning(start)) return { kind: 'Starting' };
    const status = start.status ?? 'unexpected status';
    const isStoppedSince = stop !== undefined && stop.starttime > start.starttime;
    const hasRun = succeeded(status) || isNeedlessStart(start);
    return hasRun || isStoppedSince ? { kind: 'LeftAlone' } : { kind: 'Failed', message: status };
  }
  // Without a successful stop task, the guest was still running when the node rebooted, so it needs a start.
  if (!stop || !succeeded(stop.status ?? '')) return { kind: 'Down' };
  const stoppedBefore = stop.starttime * 1_000 < (shutdownTime ?? Number.POSITIVE_INFINITY);
  return { kind: stoppedBefore ? 'LeftAlone' : 'Down' };
}

function newestFirst(tasks: readonly TaskEntry[], types: readonly string[], since: number) {
  return tasks
    .filter(
      ({ upid, starttime }) => types.includes(parseUpid(upid)?.type ?? '') && starttime * 1_000 >= since,
    )
    .sort(descending(({ starttime }) => starttime));
}

/** Reads a VM's SMBIOS UUID, in lower case. Returns undefined if its configuration has none. */
export async function readSystemUuid(reader: BoundReader, guest: GuestOnNode): Promise<string | undefined> {
  const { data } = await reader.read(vmConfig, guestPath(guest, 'config'), { current: 1 });
  return /(?:^|,)uuid=([0-9a-f-]{36})(?:,|$)/i.exec(String(data.smbios1))?.[1]?.toLowerCase();
}

/**
 * Returns the VMIDs of the guests that have `onboot` set. Proxmox starts these guests when their node boots,
 * even if a user had stopped them.
 */
export async function readOnbootGuests(
  reader: BoundReader,
  guests: readonly GuestOnNode[],
): Promise<readonly number[]> {
  const results = await Promise.all(
    guests.map(async (guest) => {
      const { data } = await reader.get(guestPath(guest, 'config'));
      return isSet(fieldsOf(data).onboot) ? [guest.vmid] : [];
    }),
  );
  return results.flat();
}
