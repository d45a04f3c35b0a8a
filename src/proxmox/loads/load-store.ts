import { currentLoads, currentPlacement } from '../../balancing/load/average-load.ts';
import {
  type GuestWithLoad,
  type LoadKey,
  type LoadSample,
  type Loads,
  packLoads,
  type SampledPlacement,
  samplePlacement,
  splitLoads,
} from '../../balancing/load/load-history.ts';
import { type Cluster, type Load, onlineNodes } from '../../balancing/model/cluster.ts';
import { type CpuHistory, INTERVAL_MS } from '../../balancing/model/cpu-history.ts';
import { SATURATED_SHARE } from '../../balancing/model/thresholds.ts';
import { isRecent } from '../../lib/clock.ts';
import { ascending, getOrCreate, sumBy } from '../../lib/collections.ts';
import { SETTLE_SECONDS } from '../inventory/guest-entry.ts';
import type { VmMemories } from '../inventory/host-memory.ts';
import { isRunning, taskList } from '../responses/cluster.ts';
import { guestResource, loadedNodeResource, type ResourceEntry } from '../responses/cluster-resources.ts';
import { type OpenAccount, type Reservation, reserveMemory } from '../responses/memory-budget.ts';
import { type BoundReader, bind, ifReadable, type ProxmoxReader } from '../responses/reader.ts';
import { matches } from '../responses/schema.ts';
import { isMigrateTask } from '../responses/upid.ts';
import { succeeded } from '../tasks/tasks.ts';
import { createCommitmentStore } from './commitment-store.ts';
import { createCpuRecorder } from './cpu-recorder.ts';
import { createHistoryRestorer } from './guest-history.ts';
import { measureMemoryUse, presentCacheBytes } from './host-use.ts';
import { type NodeHistories, type NodeMinute, observeNode, readNodeMinutes } from './node-history.ts';

/** How often a probe reads each node's statistics history. The interval is long because a read costs one call per node. */
const HISTORY_INTERVAL_MS = 600_000;
/**
 * The minimum time between load samples. Each cluster probe offers a sample, and probes can run in quick
 * succession.
 */
const MIN_SAMPLE_INTERVAL_MS = 30_000;
/** For how long the host's own use of a node that is offline is remembered. It then applies again after a reboot. */
const OFFLINE_HOST_MS = 3_600_000;
const MAX_SAMPLES = 60;
/** What one node's checksum adds to a sample. */
const CHECKSUM_BYTES = 32;

/** What becomes a sample. Its time is on the Proxmox clock. */
interface LoadReading {
  readonly time: number;
  readonly loads: Loads;
  /** The used fraction of each node's CPUs, by name. */
  readonly cpuShares: ReadonlyMap<string, number>;
}

/** The rows of the nodes' histories, by node name. */
type NodeMinutes = ReadonlyMap<string, readonly NodeMinute[]>;

export type LoadStore = ReturnType<typeof createLoadStore>;

/**
 * Stores a cluster's recent CPU and memory loads, so that policy evaluations need not query Proxmox for them.
 *
 * @param takesSamples False for a command, which plans with the current loads and needs only the node histories.
 */
export function createLoadStore(reader: ProxmoxReader, openAccount?: OpenAccount, takesSamples = true) {
  const nodeHistories: NodeHistories = new Map();
  const stored: { readonly sample: LoadSample; readonly reservation: Reservation }[] = [];
  let nodeByVmid = new Map<number, string>();
  const samples = (): readonly LoadSample[] => stored.map(({ sample }) => sample);
  const cpu = createCpuRecorder(openAccount);
  const restoreCpu = createHistoryRestorer(cpu);
  const room = createCommitmentStore();
  // CPU history is recorded only once a policy has asked for it.
  let recordsCpu = false;

  function store(reading: LoadReading, placement: SampledPlacement): void {
    const { time, loads, cpuShares } = reading;
    const saturatedNodes = [...cpuShares]
      .filter(([, share]) => share >= SATURATED_SHARE)
      .map(([name]) => name);
    const sample = { ...packLoads(time, loads, stored.at(-1)?.sample), placement, saturatedNodes };
    const sharesKeys = sample.keys === stored.at(-1)?.sample.keys;
    const keyBytes = sharesKeys ? 0 : 8 * sample.keys.length;
    const bytes = sample.values.byteLength + keyBytes + CHECKSUM_BYTES * placement.checksums.size;
    const reservation = reserveMemory(openAccount, bytes);
    if (!reservation) {
      // If the memory budget is exhausted, evict the oldest sample so that averages stay current.
      const oldest = stored.shift();
      oldest?.reservation.close();
      if (oldest) store(reading, placement);
      return;
    }
    stored.push({ sample, reservation });
    if (stored.length > MAX_SAMPLES) stored.shift()?.reservation.close();
  }

  /** Keeps only the host's own use of a node that is offline, so that its history is read again when it returns. */
  function forgetOfflineNodes({ nodes }: ObservedLoads, now: number): void {
    for (const [name, { host, seenTime }] of nodeHistories) {
      if (!isRecent(seenTime, now, OFFLINE_HOST_MS)) nodeHistories.delete(name);
      else if (!nodes.has(name)) nodeHistories.set(name, { host, seenTime });
    }
  }

  /** Observes each node, and returns the loads without the reported ZFS caches. */
  function separateCaches(observed: ObservedLoads, histories: NodeMinutes, now: number): ObservedLoads {
    const useOf = measureMemoryUse(observed.guests, ({ load }) => load.memoryBytes);
    // A probe reads no tasks, so a guest with a migration lock may be on its way to any node.
    const incomingBytes = sumBy(observed.guests, ({ lock, load }) =>
      lock === 'migrate' ? load.memoryBytes : 0,
    );
    const nodes = [...observed.nodes].map(([name, node]) => {
      const use = useOf(name, node.load.memoryBytes, incomingBytes);
      const history = observeNode(nodeHistories, name, use, histories.get(name), now);
      const memoryBytes = use.usedBytes - (presentCacheBytes(history, use) ?? 0);
      return [name, { ...node, load: { ...node.load, memoryBytes } }] as const;
    });
    return { ...observed, nodes: new Map(nodes) };
  }

  async function readHistories(nodes: readonly string[], now: number, signal: AbortSignal) {
    const due = nodes.filter(
      (node) => !isRecent(nodeHistories.get(node)?.readTime ?? 0, now, HISTORY_INTERVAL_MS),
    );
    // A failure here must not fail a successful probe.
    const read = (node: string) => readNodeMinutes(bind(reader, signal), node).catch(() => []);
    return new Map(await Promise.all(due.map(async (node) => [node, await read(node)] as const)));
  }

  return {
    nodeHistories,
    /** Returns the samples of about the last hour, oldest first. */
    samples,
    readCommitments: room.read,
    /** Returns the CPU use of the last day. `now` is Proxmox time, in milliseconds since the epoch. */
    async readCpuHistory(cluster: Cluster, now: number, signal: AbortSignal): Promise<CpuHistory> {
      // With a long `probeInterval`, the last sample may be too old to represent the current load.
      const isStale = now - (stored.at(-1)?.sample.time ?? 0) >= INTERVAL_MS;
      const cpuShares = new Map(onlineNodes(cluster).map(({ name, stats }) => [name, stats.cpuUsedShare]));
      if (isStale) store({ time: now, loads: currentLoads(cluster), cpuShares }, currentPlacement(cluster));
      if (isStale || !recordsCpu) cpu.record(samples());
      recordsCpu = true;
      const unread = await restoreCpu(cluster.guests, now, bind(reader, signal));
      return { series: cpu.series(samples(), now), unread };
    },
    /**
     * Stores the loads that a cluster probe observed. Also reads each node's history if the last read was at
     * least `HISTORY_INTERVAL_MS` ago. A failed read is not an error.
     *
     * @param now Proxmox time, in milliseconds since the epoch.
     */
    async observe(observed: ObservedLoads, now: number, signal: AbortSignal): Promise<void> {
      forgetOfflineNodes(observed, now);
      room.observeRunning(observed.guests.filter((guest) => !guest.isPrelaunch).map(({ vmid }) => vmid));
      const histories = await readHistories([...observed.nodes.keys()], now, signal);
      const uncached = separateCaches(observed, histories, now);
      if (!takesSamples) return;
      while ((stored.at(-1)?.sample.time ?? now) > now) stored.pop()?.reservation.close();
      const last = stored.at(-1)?.sample;
      if (last !== undefined && now - last.time < MIN_SAMPLE_INTERVAL_MS) return;
      const placement = samplePlacement(observed.guests);
      if (last === undefined) {
        const since = await readSettledTime(bind(reader, signal), now);
        if (since > now) return;
        for (const past of estimatePastLoads(uncached, histories, since, now)) store(past, placement);
      }
      const present = splitObservedLoads(uncached, nodeByVmid);
      const cpuShares = new Map(
        [...observed.nodes].map(([name, { load, cpus }]) => [name, ratio(load.busyCpus, cpus)]),
      );
      store({ time: now, loads: present, cpuShares }, placement);
      room.observe(present, new Set(observed.nodes.keys()));
      if (recordsCpu) cpu.record(samples());
      nodeByVmid = new Map(observed.guests.map(({ vmid, node }) => [vmid, node]));
    },
  };
}

/**
 * Returns the Proxmox time since which the statistics show every guest on its present node. Older node history
 * counts a migrated guest on its source, and would send another one after it. That time is `now` if the tasks cannot be
 * read, or if a migration runs, whose target then holds memory that belongs to none of its guests.
 */
async function readSettledTime(reader: BoundReader, now: number): Promise<number> {
  const tasks = await ifReadable(reader.read(taskList, '/cluster/tasks'), reader.signal);
  if (tasks === undefined) return now;
  const settleMs = SETTLE_SECONDS * 1_000;
  const migrations = tasks.data.filter(({ type }) => isMigrateTask(type));
  const endTimes = migrations
    .filter(({ status }) => succeeded(status))
    .map(({ endtime = 0 }) => endtime * 1_000)
    // A task that ended far in the future is from before the clock was set back.
    .filter((endTime) => endTime < now + settleMs);
  return Math.max(Math.max(0, ...endTimes) + settleMs, migrations.some(isRunning) ? now : 0);
}

/**
 * Estimates node and guest loads between two Proxmox times from node history alone. It assumes that each
 * guest's fraction of its node's load was constant. The oldest reading comes first.
 */
function estimatePastLoads(
  { nodes, guests }: ObservedLoads,
  histories: NodeMinutes,
  since: number,
  now: number,
): readonly LoadReading[] {
  const byNode = Map.groupBy(guests, ({ node }) => node);
  const past = new Map<number, { loads: Map<LoadKey, Load>; cpuShares: Map<string, number> }>();
  for (const [name, minutes] of histories) {
    const node = nodes.get(name);
    if (node === undefined) continue;
    // A row averages the minute before its time.
    const firstTime = Math.max(now - node.uptimeSeconds * 1_000, since + 60_000);
    for (const { time, cpu, memused, arcsize = 0 } of minutes) {
      const milliseconds = time * 1_000;
      if (cpu === undefined || memused === undefined) continue;
      if (milliseconds < firstTime || milliseconds >= now) continue;
      const { loads, cpuShares } = getOrCreate(past, milliseconds, () => ({
        loads: new Map(),
        cpuShares: new Map(),
      }));
      cpuShares.set(name, cpu);
      const cpuRatio = ratio(cpu * node.cpus, node.load.busyCpus);
      const memoryRatio = ratio(memused - arcsize, node.load.memoryBytes);
      const overhead = { busyCpus: cpu * node.cpus, memoryBytes: memused - arcsize };
      for (const { vmid, load } of byNode.get(name) ?? []) {
        const pastValue = { busyCpus: load.busyCpus * cpuRatio, memoryBytes: load.memoryBytes * memoryRatio };
        loads.set(vmid, pastValue);
        overhead.busyCpus -= pastValue.busyCpus;
        overhead.memoryBytes -= pastValue.memoryBytes;
      }
      loads.set(name, overhead);
    }
  }
  return [...past].map(([time, reading]) => ({ time, ...reading })).sort(ascending(({ time }) => time));
}

function ratio(part: number, whole: number): number {
  return whole > 0 ? part / whole : 0;
}

interface ObservedGuest extends GuestWithLoad {
  readonly uptimeSeconds: number;
  readonly lock?: string | undefined;
  /** Whether the VM has a process that has not run yet, as in the backup of a stopped VM. */
  readonly isPrelaunch?: boolean;
}

export type ObservedLoads = ReturnType<typeof observeLoads>;

/** Extracts the loads of online nodes and active guests from /cluster/resources. Skips malformed entries. */
export function observeLoads(resources: readonly ResourceEntry[], memories?: VmMemories) {
  const nodes = resources.flatMap((entry) => {
    if (!matches(loadedNodeResource, entry)) return [];
    const { node, uptime, cpu, maxcpu, mem } = entry;
    const load = { busyCpus: Math.min(1, cpu) * maxcpu, memoryBytes: mem };
    return [[node, { load, cpus: maxcpu, uptimeSeconds: uptime }] as const];
  });
  const guests = resources.flatMap((entry): readonly ObservedGuest[] => {
    if (!matches(guestResource, entry)) return [];
    const { vmid, node, status, cpu = 0, maxcpu = 0, mem = 0, memhost = 0, uptime = 0 } = entry;
    if (status === 'stopped' || status === 'unknown') return [];
    const { memoryHostBytes = memhost, memoryRetainedBytes } = memories?.get(vmid) ?? {};
    const memoryBytes = memoryHostBytes > 0 ? memoryHostBytes - (memoryRetainedBytes ?? 0) : mem;
    const load = { busyCpus: cpu * Number(maxcpu), memoryBytes };
    const isEstimated = memoryRetainedBytes !== undefined;
    return [
      {
        vmid,
        node,
        load,
        uptimeSeconds: uptime,
        settling: uptime < SETTLE_SECONDS,
        isEstimated,
        ...(entry.lock && { lock: entry.lock }),
        ...(status === 'prelaunch' && { isPrelaunch: true }),
      },
    ];
  });
  return { nodes: new Map(nodes), guests };
}

/**
 * Splits the observed loads into guest loads and each node's own overhead. Statistics lag behind a migration,
 * so a guest that has just moved is omitted, as are its source and target nodes.
 *
 * @param before Each guest's node at the previous sample, by VMID.
 */
function splitObservedLoads({ nodes, guests }: ObservedLoads, before: ReadonlyMap<number, string>): Loads {
  const hasMoved = ({ vmid, node }: GuestWithLoad) => (before.get(vmid) ?? node) !== node;
  const loads = splitLoads(
    new Map([...nodes].map(([name, { load }]) => [name, load])),
    guests.map((guest) => (hasMoved(guest) ? { ...guest, settling: true } : guest)),
  );
  for (const { vmid } of guests.filter(hasMoved)) loads.delete(before.get(vmid) ?? '');
  return loads;
}
