import { memoryDemandBytes } from '../../balancing/load/load.ts';
import type { Cluster, Guest } from '../../balancing/model/cluster.ts';
import type { Commitments } from '../../balancing/model/commitments.ts';
import { possibleSources } from '../../balancing/model/maintenance-mode.ts';
import { isRecent } from '../../lib/clock.ts';
import { descending, partition } from '../../lib/collections.ts';
import { isOperatorError } from '../../lib/errors.ts';
import { type BoundReader, ifReadable, orError } from '../responses/reader.ts';
import { readWeekOfTasks } from '../tasks/week-of-tasks.ts';
import { type GuestPast, readGuestPast } from './guest-past.ts';

/** For how long a result holds, unless the guest starts or stops. */
const MAX_AGE_MS: Readonly<Record<GuestPast['kind'], number>> = {
  Recent: 21_600_000,
  Peak: 21_600_000,
  Dormant: 86_400_000,
  Unrecorded: 86_400_000,
  New: 3_600_000,
  Unread: 1_800_000,
};
/** Each failure may take a whole timeout, so only this many guests are read before a node's first response. */
const FIRST_BATCH_SIZE = 3;
/** Guests that are read together share one load of the API over pvesh. Their rows have to fit into one script's output. */
const BATCH_SIZE = 40;

interface CacheEntry {
  readonly past: GuestPast;
  readonly time: number;
  readonly wasStopped: boolean;
}

/** Finds the stopped guests that have not run for a week and the highest use of containers, and caches the results. */
export function createDormancyCache() {
  const known = new Map<number, CacheEntry>();

  /** Reads the largest guests first, and gives up once a whole batch has had no response. */
  async function readNode(node: string, guests: readonly Guest[], now: number, reader: BoundReader) {
    const remember = (guest: Guest, past: GuestPast) =>
      known.set(guest.vmid, { past, time: now, wasStopped: isStopped(guest) });
    const tasks = guests.some(isStopped)
      ? await ifReadable(readWeekOfTasks(node, now, reader), reader.signal)
      : undefined;
    const queue = guests.toSorted(descending(({ memoryMaxBytes }) => memoryMaxBytes));
    for (let size = FIRST_BATCH_SIZE; queue.length > 0; size = BATCH_SIZE) {
      const reads = queue.splice(0, size).map(async (guest) => {
        const result = await orError(readGuestPast(guest, tasks, now, reader), reader.signal);
        remember(guest, isOperatorError(result) ? { kind: 'Unread' } : result);
        return result;
      });
      const results = await Promise.all(reads);
      if (results.every((result) => isOperatorError(result, 'Unreachable', 'NodeUnreachable'))) break;
    }
    for (const guest of queue) remember(guest, { kind: 'Unread' });
  }

  /** Drops the outdated results, and raises a container's highest use to its present one. */
  function update(guests: readonly Guest[], now: number): void {
    const earlier = new Map(known);
    known.clear();
    for (const guest of guests) {
      const entry = earlier.get(guest.vmid);
      if (entry?.wasStopped !== isStopped(guest) || !isRecent(entry.time, now, MAX_AGE_MS[entry.past.kind]))
        continue;
      const { past } = entry;
      const raised =
        past.kind === 'Peak' ? { ...past, bytes: Math.max(past.bytes, memoryDemandBytes(guest)) } : past;
      known.set(guest.vmid, { ...entry, past: raised });
    }
  }

  return {
    /** Drops the results for stopped guests that now run. */
    forget(runningVmids: readonly number[]): void {
      for (const vmid of runningVmids) if (known.get(vmid)?.wasStopped) known.delete(vmid);
    },
    /**
     * Returns what is known about the stopped guests and the containers. `now` is on the Proxmox clock.
     *
     * @param vmids The guests that are read unless they are known. The default is all of them.
     */
    async read(
      cluster: Cluster,
      now: number,
      reader: BoundReader,
      vmids?: readonly number[],
    ): Promise<Omit<Commitments, 'hostBytes'>> {
      const sources = new Set(possibleSources(cluster));
      const guests = cluster.guests.filter(
        (guest) => (isStopped(guest) || guest.type === 'lxc') && !guest.template && sources.has(guest.node),
      );
      update(guests, now);
      const wanted = vmids && new Set(vmids);
      const [due, deferred] = partition(
        guests.filter(({ vmid }) => !known.has(vmid)),
        ({ vmid }) => wanted?.has(vmid) ?? true,
      );
      const byNode = [...Map.groupBy(due, ({ node }) => node)];
      await Promise.all(byNode.map(([node, own]) => readNode(node, own, now, reader)));
      const vmidsOf = (kind: GuestPast['kind']) =>
        new Set([...known].flatMap(([vmid, { past }]) => (past.kind === kind ? [vmid] : [])));
      return {
        dormantVmids: vmidsOf('Dormant'),
        unreadVmids: vmidsOf('Unread'),
        newVmids: vmidsOf('New'),
        containerBytes: new Map(
          [...known].flatMap(([vmid, { past }]) => (past.kind === 'Peak' ? [[vmid, past.bytes]] : [])),
        ),
        deferredVmids: new Set(deferred.map(({ vmid }) => vmid)),
      };
    },
  };
}

function isStopped({ status }: Guest): boolean {
  return status === 'stopped';
}
