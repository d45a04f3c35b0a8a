import type { ClusterNode, Guest, OnlineNode } from '../../balancing/model/cluster.ts';
import type { CpuMinute } from '../../balancing/review/cpu-shortage.ts';
import { NEVER_ABORTED } from '../../lib/abort.ts';
import { isRecent } from '../../lib/clock.ts';
import { getOrCreate, sum, sumBy } from '../../lib/collections.ts';
import { DAY_MS } from '../../lib/duration.ts';
import { createHostMemory } from '../inventory/host-memory.ts';
import { type Inventory, readInventory } from '../inventory/inventory.ts';
import { withIoWait } from '../inventory/node-availability.ts';
import { apiPath, type BoundReader, bind, ifReadable, type ProxmoxReader } from '../responses/reader.ts';
import { BYTES, CPU_FRACTION, type Infer, integer, list, number, object } from '../responses/schema.ts';
import { createTargetCache } from '../tasks/task-log.ts';
import {
  type MeasuredCache,
  type MemoryUse,
  MIN_POOL_CACHE_BYTES,
  measureMemoryUse,
  presentCacheBytes,
  withHostReading,
  withRecordedUse,
} from './host-use.ts';

/** One minute of a node's statistics. A row without data has only `time`, in seconds since the epoch. */
export type NodeMinute = Infer<typeof nodeMinutes>[number];

/** A percentage. Averaged values may slightly exceed 100. */
const PERCENT = number(0, 101);
const STATS = {
  cpu: CPU_FRACTION,
  iowait: CPU_FRACTION,
  memused: BYTES,
  arcsize: BYTES,
  pressurecpusome: PERCENT,
  pressurememorysome: PERCENT,
};

/**
 * GET /nodes/{node}/rrddata?timeframe=hour, oldest row first (docs/development/proxmox-api.md §4.9).
 * `memused` includes the ZFS cache, whose size is `arcsize`. PVE 9.0 added `arcsize` and the pressure stall
 * (PSI) fields.
 */
const nodeMinutes = list(object({ time: integer(0, 1e11) }, STATS), { maxItems: 1_000 });

/**
 * The statistics that are only available from a node's history. Reading the history requires Sys.Audit. The
 * ZFS cache size and the pressure stall values also require PVE 9.0.
 */
type NodeHistory = MeasuredCache &
  Pick<OnlineNode, 'pressures'> & {
    /** The average I/O wait over the last ten minutes. It is available on every PVE version. */
    readonly ioWaitFraction?: number;
    /** When the last reading was made or has failed, on the Proxmox clock. */
    readonly readTime?: number;
  };

/** What is known about each node, by name. `seenTime` is the Proxmox time at which the node was last online. */
export type NodeHistories = Map<string, NodeHistory & { readonly seenTime: number }>;

/**
 * Reads a node's last hour, oldest row first. Returns no rows on failure. Any node can serve this request,
 * even for a node that is off.
 */
export async function readNodeMinutes(reader: BoundReader, node: string): Promise<readonly NodeMinute[]> {
  const read = reader.read(nodeMinutes, apiPath('nodes', node, 'rrddata'), { timeframe: 'hour' });
  return (await ifReadable(read, reader.signal))?.data ?? [];
}

/** Reads a node's CPU use in the last hour, oldest first. Returns undefined if Proxmox has none to show. */
export async function readCpuMinutes(
  reader: BoundReader,
  node: string,
): Promise<readonly CpuMinute[] | undefined> {
  const minutes = await readNodeMinutes(reader, node);
  if (minutes.every(({ cpu }) => cpu === undefined)) return undefined;
  return minutes.map(({ time, cpu, pressurecpusome: percent }) => ({
    time: time * 1_000,
    usedShare: cpu,
    pressure: percent && percent / 100,
  }));
}

const MAX_MINUTES = 60;
const IO_WAIT_MINUTES = 10;
/** A reading has failed if so many of the newest rows are empty, as when rrdcached has stopped. */
const CURRENT_ROWS = 4;

/** A history gets a new row this often, so an earlier reading would show nothing new. */
const ROW_INTERVAL_MS = 60_000;

function summarizeHistory(minutes: readonly NodeMinute[], before: NodeHistory = {}): NodeHistory {
  // After a failed reading, the last size of the ZFS cache is closer to the truth than none.
  if (minutes.slice(-CURRENT_ROWS).every(({ cpu }) => cpu === undefined))
    return { zfsCacheBytes: before.zfsCacheBytes, hasReadFailed: true };
  const pressures = minutes.flatMap(({ time, pressurecpusome: cpu, pressurememorysome: memory }) =>
    cpu === undefined || memory === undefined
      ? []
      : [{ time: time * 1_000, cpu: Math.min(1, cpu / 100), memory: Math.min(1, memory / 100) }],
  );
  const waits = minutes.slice(-IO_WAIT_MINUTES).flatMap(({ iowait }) => iowait ?? []);
  return {
    ...(waits.length > 0 && { ioWaitFraction: sum(waits) / waits.length }),
    zfsCacheBytes: newestWithCache(minutes)?.arcsize,
    pressures: pressures.slice(-MAX_MINUTES),
  };
}

/**
 * Records a node's use of memory, and returns what is then known about the node.
 *
 * @param minutes The node's history, if it has just been read.
 * @param now Proxmox time, in milliseconds since the epoch.
 */
export function observeNode(
  histories: NodeHistories,
  name: string,
  use: MemoryUse,
  minutes: readonly NodeMinute[] | undefined,
  now: number,
): NodeHistory {
  const before = histories.get(name);
  const summary = minutes ? { ...summarizeHistory(minutes, before), readTime: now } : before;
  const host = withRecordedUse(before?.host, use, now);
  const row = minutes && newestWithCache(minutes);
  const history = { ...summary, host: row ? withHostReading(host, row, use) : host, seenTime: now };
  histories.set(name, history);
  return history;
}

/** Whether an inventory reads a node's history. It repeats a reading only for a node that may have a ZFS pool. */
function needsReading({ stats }: OnlineNode, history: NodeHistory | undefined, now: number): boolean {
  const { readTime, zfsCacheBytes, hasReadFailed = false } = history ?? {};
  if (readTime === undefined) return true;
  if (zfsCacheBytes === undefined) return hasReadFailed && Number.parseInt(stats.pveVersion, 10) >= 9;
  return (
    zfsCacheBytes >= MIN_POOL_CACHE_BYTES && (hasReadFailed || !isRecent(readTime, now, ROW_INTERVAL_MS))
  );
}

/** Returns the inventory with what its nodes' histories say, after reading those that are due. */
export async function withNodeHistories(
  inventory: Inventory,
  histories: NodeHistories,
  read: (node: string) => Promise<readonly NodeMinute[]>,
): Promise<Inventory> {
  const { cluster, proxmoxTime: now } = inventory;
  const useOf = measureMemoryUse(cluster.guests, reportedMemoryBytes);
  const nodes = cluster.nodes.map(async (node) => {
    if (node.availability !== 'Online') return node;
    const { name } = node;
    const minutes = needsReading(node, histories.get(name), now) ? await read(name) : undefined;
    const incomingBytes = sumBy(cluster.incoming, (each) => (each.node === name ? each.bytes : 0));
    const use = useOf(name, node.stats.memoryUsedBytes, incomingBytes);
    const history = observeNode(histories, name, use, minutes, now);
    const { pressures, ioWaitFraction } = history;
    const stats = ioWaitFraction === undefined ? node.stats : withIoWait(node.stats, ioWaitFraction);
    const zfsCacheBytes = presentCacheBytes(history, use);
    return {
      ...node,
      stats: { ...stats, ...(zfsCacheBytes !== undefined && { zfsCacheBytes }) },
      ...(pressures && { pressures }),
    };
  });
  return { ...inventory, cluster: { ...cluster, nodes: await Promise.all(nodes) } };
}

/** Returns a guest's memory as `observeLoads` counts it. Hugepages are then part of the host's own memory. */
export function reportedMemoryBytes({
  memoryBytes,
  memoryHostBytes,
  memoryRetainedBytes = 0,
}: Guest): number {
  return memoryHostBytes > 0 ? memoryHostBytes - memoryRetainedBytes : memoryBytes;
}

function newestWithCache(minutes: readonly NodeMinute[]): NodeMinute | undefined {
  return minutes.findLast(({ arcsize }) => arcsize !== undefined);
}

/** Reads an inventory for a one-off plan. It includes node history, which costs one more call per node. */
export async function readInventoryOnce(reader: ProxmoxReader, signal = NEVER_ABORTED): Promise<Inventory> {
  const reads = new Map<string, Promise<readonly NodeMinute[]>>();
  const minutesOf = (node: string) =>
    getOrCreate(reads, node, () => readNodeMinutes(bind(reader, signal), node));
  const hostMemory = createHostMemory(async (node) => newestWithCache(await minutesOf(node))?.arcsize);
  const inventory = await readInventory(reader, signal, createTargetCache(), hostMemory, DAY_MS);
  const histories: NodeHistories = new Map();
  const { cluster } = await withNodeHistories(inventory, histories, minutesOf);
  const nodes = cluster.nodes.map((node) => withDoubtedGrowth(node, histories.get(node.name)?.zfsCacheBytes));
  return { ...inventory, cluster: { ...cluster, nodes } };
}

/** Lets no guest count on what a cache seems to have gained since the newest row. A single reading cannot tell that from guests' growth. */
function withDoubtedGrowth(node: ClusterNode, measuredBytes: number | undefined): ClusterNode {
  if (node.availability !== 'Online' || measuredBytes === undefined) return node;
  const memoryDoubtfulBytes = Math.max(0, (node.stats.zfsCacheBytes ?? 0) - measuredBytes);
  return { ...node, stats: { ...node.stats, memoryDoubtfulBytes } };
}
