import { type Cluster, type Guest, type OnlineNode, onlineNodes } from '../../balancing/model/cluster.ts';
import type { CpuMinute } from '../../balancing/review/cpu-shortage.ts';
import { NEVER_ABORTED } from '../../lib/abort.ts';
import { getOrCreate, sum } from '../../lib/collections.ts';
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
  measureMemoryUse,
  presentCache,
  withHostReading,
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
export type NodeHistory = MeasuredCache &
  Pick<OnlineNode, 'pressures'> & {
    /** The average I/O wait over the last ten minutes. It is available on every PVE version. */
    readonly ioWaitFraction?: number;
  };

/** Node histories by node name. */
export type NodeHistories = ReadonlyMap<string, NodeHistory>;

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

export function summarizeHistory(minutes: readonly NodeMinute[]): NodeHistory {
  const zfsCacheBytes = newestWithCache(minutes)?.arcsize;
  const pressures = minutes.flatMap(({ time, pressurecpusome: cpu, pressurememorysome: memory }) =>
    cpu === undefined || memory === undefined
      ? []
      : [{ time: time * 1_000, cpu: Math.min(1, cpu / 100), memory: Math.min(1, memory / 100) }],
  );
  const waits = minutes.slice(-IO_WAIT_MINUTES).flatMap(({ iowait }) => iowait ?? []);
  return {
    ...(waits.length > 0 && { ioWaitFraction: sum(waits) / waits.length }),
    ...(zfsCacheBytes !== undefined && { zfsCacheBytes }),
    // Leave `pressures` unset if no row has data, because it is then unknown whether the node reports them.
    ...(minutes.some(({ cpu }) => cpu !== undefined) && { pressures: pressures.slice(-MAX_MINUTES) }),
  };
}

export function withNodeHistories(cluster: Cluster, histories: NodeHistories): Cluster {
  const useOf = memoryUseIn(cluster);
  const nodes = cluster.nodes.map((node) => {
    const history = histories.get(node.name);
    if (node.availability !== 'Online' || history === undefined) return node;
    const { pressures, ioWaitFraction } = history;
    const stats = ioWaitFraction === undefined ? node.stats : withIoWait(node.stats, ioWaitFraction);
    return {
      ...node,
      stats: { ...stats, ...presentCache(history, useOf(node)) },
      ...(pressures && { pressures }),
    };
  });
  return { ...cluster, nodes };
}

/** Returns a function that says how a node of this cluster uses its memory. */
export function memoryUseIn({ guests }: Cluster): (node: OnlineNode) => MemoryUse {
  const useOf = measureMemoryUse(guests, reportedMemoryBytes);
  return ({ name, stats }) => useOf(name, stats.memoryUsedBytes);
}

/** Returns a guest's memory as `observeLoads` counts it. Hugepages are then part of the host's own memory. */
export function reportedMemoryBytes({
  memoryBytes,
  memoryHostBytes,
  memoryRetainedBytes = 0,
}: Guest): number {
  return memoryHostBytes > 0 ? memoryHostBytes - memoryRetainedBytes : memoryBytes;
}

export function newestWithCache(minutes: readonly NodeMinute[]): NodeMinute | undefined {
  return minutes.findLast(({ arcsize }) => arcsize !== undefined);
}

/** Reads an inventory for a one-off plan. It includes node history, which costs one more call per node. */
export async function readInventoryOnce(reader: ProxmoxReader, signal = NEVER_ABORTED): Promise<Inventory> {
  const reads = new Map<string, Promise<readonly NodeMinute[]>>();
  const minutesOf = (node: string) =>
    getOrCreate(reads, node, () => readNodeMinutes(bind(reader, signal), node));
  const hostMemory = createHostMemory(async (node) => newestWithCache(await minutesOf(node))?.arcsize);
  const inventory = await readInventory(reader, signal, createTargetCache(), hostMemory, DAY_MS);
  const useOf = memoryUseIn(inventory.cluster);
  const histories = await Promise.all(
    onlineNodes(inventory.cluster).map(async (node) => {
      const minutes = await minutesOf(node.name);
      const host = withHostReading(undefined, newestWithCache(minutes), useOf(node), inventory.proxmoxTime);
      return [node.name, { ...summarizeHistory(minutes), host }] as const;
    }),
  );
  return { ...inventory, cluster: withNodeHistories(inventory.cluster, new Map(histories)) };
}
