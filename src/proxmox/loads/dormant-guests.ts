import { type Cluster, type Guest, onlineNodes } from '../../balancing/model/cluster.ts';
import type { RoomFacts } from '../../balancing/model/room-facts.ts';
import { isRecent } from '../../lib/clock.ts';
import { descending } from '../../lib/collections.ts';
import { DAY_MS } from '../../lib/duration.ts';
import { isOperatorError } from '../../lib/errors.ts';
import { type TaskEntry, taskList } from '../responses/cluster.ts';
import { guestPath } from '../responses/guest-responses.ts';
import { apiPath, type BoundReader, ifReadable, orError } from '../responses/reader.ts';
import {
  judgeCoverage,
  judgeRows,
  type LastRun,
  peakBytesOf,
  stepSecondsOf,
  usageRows,
  wasStarted,
} from './last-run.ts';

/** For how long a result holds, unless the guest is seen running. */
const MAX_AGE_MS: Readonly<Record<LastRun, number>> = {
  Recent: 21_600_000,
  Dormant: 86_400_000,
  Unread: 1_800_000,
};
/** Each failure may take a whole timeout, so only this many guests are read before a node's first response. */
const FIRST_BATCH_SIZE = 3;
/** Guests that are read together share one load of the API over pvesh. Their rows have to fit into one script's output. */
const BATCH_SIZE = 40;
/** This is more than a node keeps. */
const MAX_TASKS = 2_000;

interface GuestPast {
  readonly lastRun: LastRun;
  /** See `RoomFacts.containerBytes`. */
  readonly peakBytes?: number;
}

/** Finds the stopped guests that have not run for a week, and caches the results. */
export function createDormancyCache() {
  const known = new Map<number, GuestPast & { readonly time: number }>();

  /** Reads the largest guests first, and gives up once a whole batch has had no response. */
  async function readNode(node: string, guests: readonly Guest[], now: number, reader: BoundReader) {
    const tasks = await readWeekOfTasks(node, now, reader);
    const queue = guests.toSorted(descending(({ memoryMaxBytes }) => memoryMaxBytes));
    for (let size = FIRST_BATCH_SIZE; queue.length > 0; size = BATCH_SIZE) {
      const reads = queue.splice(0, size).map(async (guest) => {
        const result = await orError(readGuest(guest, tasks, reader), reader.signal);
        known.set(guest.vmid, { ...(isOperatorError(result) ? { lastRun: 'Unread' } : result), time: now });
        return result;
      });
      const results = await Promise.all(reads);
      if (results.every((result) => isOperatorError(result, 'Unreachable', 'NodeUnreachable'))) break;
    }
    for (const { vmid } of queue) known.set(vmid, { lastRun: 'Unread', time: now });
  }

  return {
    /** Drops the results for guests that run. */
    forget(runningVmids: readonly number[]): void {
      for (const vmid of runningVmids) known.delete(vmid);
    },
    /**
     * Returns what is known about the stopped guests. `now` is on the Proxmox clock.
     *
     * @param nodes The nodes whose guests are read unless they are known. The default is every node.
     */
    async read(
      cluster: Cluster,
      now: number,
      reader: BoundReader,
      nodes?: readonly string[],
    ): Promise<Omit<RoomFacts, 'hostBytes'>> {
      const online = new Set(onlineNodes(cluster).map(({ name }) => name));
      const stopped = cluster.guests.filter(
        ({ status, template, node }) => status === 'stopped' && !template && online.has(node),
      );
      const vmids = new Set(stopped.map(({ vmid }) => vmid));
      for (const [vmid, { lastRun, time }] of known) {
        if (!vmids.has(vmid) || !isRecent(time, now, MAX_AGE_MS[lastRun])) known.delete(vmid);
      }
      const { due = [], deferred = [] } = Object.groupBy(
        stopped.filter(({ vmid }) => !known.has(vmid)),
        ({ node }) => (nodes === undefined || nodes.includes(node) ? 'due' : 'deferred'),
      );
      const byNode = [...Map.groupBy(due, ({ node }) => node)];
      await Promise.all(byNode.map(([node, guests]) => readNode(node, guests, now, reader)));
      const vmidsOf = (lastRun: LastRun) =>
        new Set([...vmids].filter((vmid) => known.get(vmid)?.lastRun === lastRun));
      return {
        dormantVmids: vmidsOf('Dormant'),
        unreadVmids: vmidsOf('Unread'),
        containerBytes: new Map(
          [...known].flatMap(([vmid, { peakBytes }]) => (peakBytes ? [[vmid, peakBytes]] : [])),
        ),
        deferredVmids: new Set(deferred.map(({ vmid }) => vmid)),
      };
    },
  };
}

/** Returns undefined if the tasks cannot be read. */
async function readWeekOfTasks(node: string, now: number, reader: BoundReader) {
  const secondsAgo = (days: number) => Math.max(0, Math.floor((now - days * DAY_MS) / 1_000));
  // Proxmox filters tasks by their start, and a backup that began earlier may reach into the oldest rows.
  const query = { source: 'all', since: secondsAgo(14), limit: MAX_TASKS };
  const response = await ifReadable(
    reader.read(taskList, apiPath('nodes', node, 'tasks'), query),
    reader.signal,
  );
  return response?.data.filter(({ type, starttime }) => type === 'vzdump' || starttime >= secondsAgo(7));
}

function readRows(
  guest: Guest,
  timeframe: 'hour' | 'day' | 'week',
  reader: BoundReader,
  cf: 'AVERAGE' | 'MAX' = 'AVERAGE',
) {
  return reader.read(usageRows, guestPath(guest, 'rrddata'), { timeframe, cf });
}

/** The rows that decide are read last, because a snapshot keeps only a guest's last response. */
async function readGuest(
  guest: Guest,
  tasks: readonly TaskEntry[] | undefined,
  reader: BoundReader,
): Promise<GuestPast> {
  const peakBytes = guest.type === 'lxc' && peakBytesOf((await readRows(guest, 'week', reader, 'MAX')).data);
  return peakBytes ? { lastRun: 'Recent', peakBytes } : { lastRun: await readLastRun(guest, tasks, reader) };
}

/** The rows of a week are up to three hours long, so only the finer rows show a short or a very recent run. */
async function readLastRun(
  guest: Guest,
  tasks: readonly TaskEntry[] | undefined,
  reader: BoundReader,
): Promise<LastRun> {
  if (tasks && wasStarted(guest, tasks)) return 'Recent';
  const read = async (timeframe: 'hour' | 'day' | 'week') => {
    const { data } = await readRows(guest, timeframe, reader);
    const lastRun = judgeRows(guest, data, tasks);
    const needsCoverage = timeframe === 'week' && lastRun === 'Dormant';
    return { lastRun: needsCoverage ? judgeCoverage(data) : lastRun, stepSeconds: stepSecondsOf(data) };
  };
  const day = await read('day');
  // On Proxmox VE 9, the rows of a day are as fine as those of an hour.
  const { lastRun } = day.lastRun === 'Dormant' && day.stepSeconds > 60 ? await read('hour') : day;
  return lastRun === 'Dormant' ? (await read('week')).lastRun : lastRun;
}
