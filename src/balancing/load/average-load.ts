import { formatDuration } from '../../lib/duration.ts';
import { type Cluster, type Guest, type Load, onlineNodes } from '../model/cluster.ts';
import { isOpen } from '../model/exclusions.ts';
import type { BalanceSettings } from '../model/plan.ts';
import { comparedLoad, currentLoad, currentNodeLoad, sumOfLoads } from './load.ts';
import { averageLoads, type LoadSample, type Loads, packLoads, splitLoads } from './load-history.ts';

/**
 * How long a sudden imbalance must last before it causes migrations, as a fraction of the averaging window.
 */
export const LASTING_FRACTION = 1 / 3;
/** How much load history must exist before load balancing migrates any guest. */
const MIN_HISTORY_MS = 300_000;

/**
 * Adds average loads to the guests and nodes. A node's average is computed from its current guests, so a
 * migrated guest counts on its new node immediately.
 *
 * The averaging window ends at `now`, in epoch milliseconds on the Proxmox clock. If its length is 0, only
 * the current loads count.
 *
 * @param history The samples, oldest first.
 */
export function withAverageLoads(
  cluster: Cluster,
  history: readonly LoadSample[],
  { now, milliseconds }: { readonly now: number; readonly milliseconds: number },
): Cluster {
  if (milliseconds === 0) return cluster;
  const samplesUntil = (end: number) =>
    history.filter(({ time }) => time > end - milliseconds && time <= end);
  const averages = averageLoads([...samplesUntil(now), packLoads(now, currentLoads(cluster))]);
  const earlier = averageLoads(samplesUntil(now - LASTING_FRACTION * milliseconds));
  const guests = cluster.guests.map((guest) => {
    const average = averages.get(guest.vmid);
    return average === undefined ? guest : { ...guest, average: rounded(average) };
  });
  const byNode = Map.groupBy(guests, ({ node }) => node);
  const nodes = cluster.nodes.map((node) => {
    const own = averages.get(node.name);
    if (node.availability !== 'Online' || own === undefined) return node;
    const here = byNode.get(node.name) ?? [];
    // A guest without history counts with its current load.
    const pastLoad = (guest: Guest) =>
      guest.status === 'stopped' ? [] : (earlier.get(guest.vmid) ?? comparedLoad(guest));
    return {
      ...node,
      average: rounded(sumOfLoads([own, ...here.map(comparedLoad)])),
      earlier: rounded(sumOfLoads([earlier.get(node.name) ?? own, ...here.flatMap(pastLoad)])),
    };
  });
  const known = now - (history[0]?.time ?? now);
  const needed = Math.min(milliseconds, MIN_HISTORY_MS);
  const unsettledLoad = `The load history covers ${formatDuration(known)}, and comparing nodes needs ${formatDuration(needed)}`;
  return { ...cluster, guests, nodes, ...(known < needed && { unsettledLoad }) };
}

const CPU_STEP = 0.001;
const MEMORY_STEP = 2 ** 20;

/** Rounds a load, so that floating-point noise does not decide between two equally good plans. */
function rounded({ busyCpus, memoryBytes }: Load): Load {
  return {
    busyCpus: Math.max(0, Math.round(busyCpus / CPU_STEP) * CPU_STEP),
    memoryBytes: Math.max(0, Math.round(memoryBytes / MEMORY_STEP) * MEMORY_STEP),
  };
}

export function currentLoads(cluster: Cluster): Loads {
  return splitLoads(
    new Map(onlineNodes(cluster).map((node) => [node.name, currentNodeLoad(node)])),
    cluster.guests
      .filter(({ status }) => status !== 'stopped')
      .map((guest) => ({ ...guest, load: currentLoad(guest) })),
  );
}

/**
 * Replaces the memory averages with current values if any node is above `relieveAbove`. Otherwise a node
 * could run out of memory while its average is still low.
 */
export function withUrgentMemory(
  cluster: Cluster,
  settings: Pick<BalanceSettings, 'relieveAbove' | 'exclusions' | 'placement'>,
): Cluster {
  const { memory } = settings.relieveAbove;
  const isUrgent = onlineNodes(cluster).some(
    ({ name, stats: { memoryUsedBytes, memoryTotalBytes } }) =>
      memory < 1 && memoryUsedBytes > memory * memoryTotalBytes && isOpen(name, settings),
  );
  if (!isUrgent) return cluster;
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
