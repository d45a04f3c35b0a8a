import { type Cluster, type Guest, onlineNodes } from '../../balancing/model/cluster.ts';
import { isRecent } from '../../lib/clock.ts';
import { descending } from '../../lib/collections.ts';
import { guestPath } from '../responses/guest-responses.ts';
import { type BoundReader, ifReadable } from '../responses/reader.ts';
import { BYTES, integer, list, object } from '../responses/schema.ts';

/**
 * GET /nodes/{node}/{type}/{vmid}/rrddata. A row has `mem` if the guest ran for most of its period, `maxmem` alone if
 * the guest was stopped, and neither if nothing was recorded (docs/development/proxmox-api.md §4.9).
 */
export const memoryRows = list(object({ time: integer(0, 1e11) }, { mem: BYTES, maxmem: BYTES }), {
  maxItems: 3_000,
});

/** The rows of a week are up to three hours long, so only the finer rows show a short or a very recent run. */
const TIMEFRAMES = ['hour', 'day', 'week'] as const;

type Activity = 'Recent' | 'Dormant' | 'Unread';

/** For how long a result holds, unless the guest is seen running. */
const MAX_AGE_MS: Readonly<Record<Activity, number>> = {
  Recent: 21_600_000,
  Dormant: 86_400_000,
  Unread: 1_800_000,
};
/** The requests share pvedaemon's three workers with logins and migrations. */
const CONCURRENT_READS = 2;
/** No further guest is read for a plan after this time. */
const MAX_READ_MS = 30_000;

/** Finds the stopped guests that have not run for a week, and caches the results. */
export function createDormancyCache() {
  const known = new Map<number, { readonly activity: Activity; readonly time: number }>();
  return {
    /** Drops the results for guests that run. */
    forget(runningVmids: readonly number[]): void {
      for (const vmid of runningVmids) known.delete(vmid);
    },
    /** Returns the VMIDs. The largest guests are read first. `now` is on the Proxmox clock. */
    async read(cluster: Cluster, now: number, reader: BoundReader): Promise<ReadonlySet<number>> {
      const online = new Set(onlineNodes(cluster).map(({ name }) => name));
      const stopped = cluster.guests.filter(
        ({ status, template, node }) => status === 'stopped' && !template && online.has(node),
      );
      const vmids = new Set(stopped.map(({ vmid }) => vmid));
      for (const [vmid, { activity, time }] of known) {
        if (!vmids.has(vmid) || !isRecent(time, now, MAX_AGE_MS[activity])) known.delete(vmid);
      }
      const queue = stopped
        .filter(({ vmid }) => !known.has(vmid))
        .sort(descending(({ memoryMaxBytes }) => memoryMaxBytes));
      let startTime: number | undefined;
      const work = async () => {
        for (let guest = queue.shift(); guest !== undefined; guest = queue.shift()) {
          const { activity, proxmoxTime } = await readActivity(guest, reader);
          known.set(guest.vmid, { activity, time: now });
          startTime ??= proxmoxTime;
          // Each failure may take a whole timeout.
          if (activity === 'Unread' || (proxmoxTime ?? 0) - (startTime ?? 0) > MAX_READ_MS) return;
        }
      };
      await Promise.all(Array.from({ length: CONCURRENT_READS }, work));
      return new Set([...vmids].filter((vmid) => known.get(vmid)?.activity === 'Dormant'));
    },
  };
}

async function readActivity(
  guest: Guest,
  reader: BoundReader,
): Promise<{ readonly activity: Activity; readonly proxmoxTime?: number }> {
  for (const timeframe of TIMEFRAMES) {
    const read = reader.read(memoryRows, guestPath(guest, 'rrddata'), { timeframe, cf: 'AVERAGE' });
    const response = await ifReadable(read, reader.signal);
    if (response === undefined) break;
    const { data: rows, proxmoxTime } = response;
    if (rows.some(({ mem }) => mem !== undefined)) return { activity: 'Recent', proxmoxTime };
    if (timeframe !== 'week') continue;
    // A node records nothing while it is off, so a few gaps are usual.
    const isCovered = 2 * rows.filter(({ maxmem }) => maxmem !== undefined).length > rows.length;
    return { activity: isCovered ? 'Dormant' : 'Recent', proxmoxTime };
  }
  return { activity: 'Unread' };
}
