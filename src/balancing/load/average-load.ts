import { getOrCreate } from '../../lib/collections.ts';
import { formatDuration } from '../../lib/duration.ts';
import { type Cluster, type Guest, hasHugepages, type Load, onlineNodes } from '../model/cluster.ts';
import { isOpen } from '../model/exclusions.ts';
import type { BalanceSettings } from '../model/plan.ts';
import {
  currentLoad,
  currentNodeLoad,
  heldLoad,
  retainedMemoryBytes,
  sumOfLoads,
  uncachedNodeLoad,
} from './load.ts';
import {
  averageLoads,
  type LoadKey,
  type LoadSample,
  type Loads,
  packLoads,
  peakMemoryBytes,
  type SampledPlacement,
  samplePlacement,
  splitLoads,
} from './load-history.ts';

/**
 * How long a sudden imbalance must last before it causes migrations, as a fraction of the averaging window.
 */
export const LASTING_FRACTION = 1 / 3;
/** How much load history must exist before load balancing migrates any guest. */
const MIN_HISTORY_MS = 300_000;
/** For how long a peak in a guest's memory counts as recent. */
const PEAK_WINDOW_MS = 3_600_000;

/** The period of an average. It ends at `now`, in epoch milliseconds on the Proxmox clock. */
export interface AveragingWindow {
  readonly now: number;
  readonly milliseconds: number;
}

/**
 * Adds average loads to the guests and nodes. A node's average is computed from its current guests, so a
 * migrated guest counts on its new node immediately. If the window's length is 0, only the current loads count.
 *
 * @param history The samples, oldest first.
 * @param restartedCpus The busy CPUs of the guests and overheads whose average covers only a part of the window.
 */
export function withAverageLoads(
  cluster: Cluster,
  history: readonly LoadSample[],
  { now, milliseconds }: AveragingWindow,
  restartedCpus?: ReadonlyMap<LoadKey, number>,
): Cluster {
  if (milliseconds === 0) return cluster;
  const samplesUntil = (end: number) =>
    history.filter(({ time }) => time > end - milliseconds && time <= end);
  const placement = currentPlacement(cluster);
  const present = packLoads(now, currentLoads(cluster));
  const wholeAverageOf = averager([...samplesUntil(now), { ...present, placement }], placement);
  function averageOf(key: LoadKey, node: string, latest: Pick<Load, 'memoryBytes'>): Load | undefined {
    const whole = wholeAverageOf(key, node, latest);
    return whole && { ...whole, busyCpus: restartedCpus?.get(key) ?? whole.busyCpus };
  }
  const earlierOf = averager(samplesUntil(now - LASTING_FRACTION * milliseconds), placement);
  const guestAverage = (guest: Guest) => averageOf(guest.vmid, guest.node, currentHeldLoad(guest));
  const peaks = peakMemoryBytes(history.filter(({ time }) => time > now - PEAK_WINDOW_MS));
  const guests = cluster.guests.map((guest) => {
    const held = guestAverage(guest);
    if (held === undefined) return guest;
    const average = { ...held, memoryBytes: held.memoryBytes + retainedMemoryBytes(guest) };
    const belowPeakBytes = (peaks.get(guest.vmid) ?? 0) - currentHeldLoad(guest).memoryBytes;
    const peak = belowPeakBytes > MEMORY_PRECISION_BYTES && { memoryBelowPeakBytes: belowPeakBytes };
    return { ...guest, average: rounded(average), ...peak };
  });
  const byNode = Map.groupBy(cluster.guests.filter(isActive), ({ node }) => node);
  const nodes = cluster.nodes.map((node) => {
    const { name } = node;
    if (node.availability !== 'Online') return node;
    const here = byNode.get(name) ?? [];
    const ownBytes = uncachedNodeLoad(node).memoryBytes - sumOfLoads(here.map(currentHeldLoad)).memoryBytes;
    const own = averageOf(name, name, { memoryBytes: ownBytes });
    if (own === undefined) return node;
    // A guest without history counts with its current load.
    const loadOf = (guest: Guest) => rounded(guestAverage(guest) ?? currentHeldLoad(guest));
    const pastLoad = (guest: Guest) => earlierOf(guest.vmid, name, loadOf(guest)) ?? loadOf(guest);
    // The samples leave the cache out, so that `accountMemory` subtracts the same size that an average includes.
    const cache = { busyCpus: 0, memoryBytes: node.stats.zfsCacheBytes ?? 0 };
    return {
      ...node,
      average: rounded(sumOfLoads([own, cache, ...here.map(loadOf)])),
      earlier: rounded(sumOfLoads([earlierOf(name, name, own) ?? own, cache, ...here.map(pastLoad)])),
    };
  });
  const known = now - (history[0]?.time ?? now);
  const needed = Math.min(milliseconds, MIN_HISTORY_MS);
  const unsettledLoad = `The load history covers ${formatDuration(known)}, and comparing nodes needs ${formatDuration(needed)}`;
  return { ...cluster, guests, nodes, ...(known < needed && { unsettledLoad }) };
}

/**
 * Returns a function that gives the average load of a guest on `node`, or of that node's overhead.
 *
 * The memory of a node's overhead is averaged only since the node's guests last changed. A VM on its way to the node
 * is part of the overhead, and would count twice after it has arrived. If any guest's memory is an estimate, the same
 * holds for the guests, because the overhead offsets the estimates' errors. If no sample since then has the key, the
 * memory is that of `latest`.
 */
function averager(samples: readonly LoadSample[], present: SampledPlacement) {
  const hasEstimates = present.hasEstimates || samples.some(({ placement }) => placement?.hasEstimates);
  const [starts, byStart] = [new Map<string, number>(), new Map<number, Loads>()];
  const averagesFrom = (start: number) =>
    getOrCreate(byStart, start, () => averageLoads(samples.slice(start)));
  // A sample lacks a node's overhead while the statistics lag behind such a change.
  const lastChangeOn = (node: string) =>
    samples.findLastIndex(
      ({ placement, keys }) =>
        placement !== undefined &&
        (placement.checksums.get(node) !== present.checksums.get(node) || !keys.includes(node)),
    );
  return (key: LoadKey, node: string, latest: Pick<Load, 'memoryBytes'>): Load | undefined => {
    const whole = averagesFrom(0).get(key);
    if (whole === undefined || !(key === node || hasEstimates)) return whole;
    const start = getOrCreate(starts, node, () => lastChangeOn(node) + 1);
    return { ...whole, memoryBytes: (averagesFrom(start).get(key) ?? latest).memoryBytes };
  };
}

const CPU_PRECISION = 0.001;
const MEMORY_PRECISION_BYTES = 2 ** 20;

/** Rounds a load, so that floating-point noise does not decide between two equally good plans. */
function rounded({ busyCpus, memoryBytes }: Load): Load {
  return {
    busyCpus: Math.max(0, Math.round(busyCpus / CPU_PRECISION) * CPU_PRECISION),
    memoryBytes: Math.max(0, Math.round(memoryBytes / MEMORY_PRECISION_BYTES) * MEMORY_PRECISION_BYTES),
  };
}

export function currentLoads(cluster: Cluster): Loads {
  return splitLoads(
    new Map(onlineNodes(cluster).map((node) => [node.name, uncachedNodeLoad(node)])),
    cluster.guests.filter(isActive).map((guest) => ({ ...guest, load: currentHeldLoad(guest) })),
  );
}

export function currentPlacement({ guests }: Cluster): SampledPlacement {
  const isEstimated = (guest: Guest) => guest.memoryRetainedBytes !== undefined || hasHugepages(guest);
  return samplePlacement(
    guests
      .filter(isActive)
      .map((guest) => ({ vmid: guest.vmid, node: guest.node, isEstimated: isEstimated(guest) })),
  );
}

function currentHeldLoad(guest: Guest): Load {
  return heldLoad(guest, currentLoad(guest));
}

function isActive({ status }: Guest): boolean {
  return status !== 'stopped';
}

/**
 * Replaces the memory averages with current values if any node is above `relieveAbove`. Otherwise a node
 * could run out of memory while its average is still low. A plan that makes room for HA gets current values too,
 * because that room is judged by them.
 */
export function withUrgentMemory(
  cluster: Cluster,
  settings: Pick<BalanceSettings, 'relieveAbove' | 'exclusions' | 'placement' | 'expectedLoads'>,
): Cluster {
  const { memory } = settings.relieveAbove;
  const isUrgent = onlineNodes(cluster).some(
    ({ name, stats: { memoryUsedBytes, memoryTotalBytes } }) =>
      memory < 1 && memoryUsedBytes > memory * memoryTotalBytes && isOpen(name, settings),
  );
  if (!isUrgent && settings.expectedLoads === undefined) return cluster;
  const withMemory = (average: Load, { memoryBytes }: Load) => ({ average: { ...average, memoryBytes } });
  const guests = cluster.guests.map((guest) =>
    guest.average ? { ...guest, ...withMemory(guest.average, currentLoad(guest)) } : guest,
  );
  const nodes = cluster.nodes.map((node) =>
    node.availability === 'Online' && node.average
      ? { ...node, ...withMemory(node.average, currentNodeLoad(node)) }
      : node,
  );
  return { ...cluster, guests, nodes };
}
