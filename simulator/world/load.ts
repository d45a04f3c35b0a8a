import { sumBy } from '../../src/lib/collections.ts';
import type { Cluster } from './cluster.ts';
import { backlogThreads, type CoreCeilings, NO_CEILINGS, shareCores } from './cpu-sharing.ts';
import { demandedCores, type Guest, hostMemoryBytes } from './guest.ts';
import { mergeableBytes } from './guest-memory.ts';
import { type Node, SWAP_BYTES } from './node.ts';

/** The present load of a node. */
export interface NodeLoad {
  /** The cores demanded by the guests and the node itself. Under contention this exceeds the node's CPUs. */
  readonly demandedCores: number;
  /** CPU usage, as a fraction of the node's logical CPUs. */
  readonly cpu: number;
  readonly ceilings: CoreCeilings;
  /** The memory demand before deduplication by KSM. */
  readonly memoryNeedBytes: number;
  /** The fraction of time in which some process waits for memory. */
  readonly memoryPressure: number;
  /** The fraction of each VM's mergeable memory that KSM saves at present. */
  readonly mergedFraction: number;
  readonly ksmSharedBytes: number;
  /** The memory that is free or only holds caches. It is negative if the node is out of memory. */
  readonly memoryLeftBytes: number;
  /** The used memory, including the ZFS cache. */
  readonly memoryUsedBytes: number;
  readonly zfsCacheBytes: number;
  /**
   * The free memory. It is less than total minus used memory, because the page cache counts as neither used
   * nor free (docs/development/proxmox-api.md §4.5).
   */
  readonly memoryFreeBytes: number;
}

// ksmtuned's default: it starts to merge pages when less than a fifth of the memory is free.
const KSM_THRESHOLD = 0.8;

export function nodeLoad(cluster: Cluster, node: Node): NodeLoad {
  const elapsed = cluster.elapsedMs();
  const cores = nodeCores(cluster, node);
  let memory = node.base.memoryBytes;
  let mergeable = 0;
  for (const guest of cluster.guestsOn(node.name)) {
    memory += hostMemoryBytes(guest, elapsed);
    if (node.ksmShare > 0) mergeable += mergeableBytes(guest, elapsed);
  }
  for (const arrival of cluster.arrivals.values()) {
    if (arrival.target === node.name) memory += arrival.arrivedBytes();
  }
  const need = Math.round(memory);
  const mergedFraction = need > KSM_THRESHOLD * node.memoryBytes ? node.ksmShare : 0;
  const shared = Math.round(mergeable * mergedFraction);
  const needed = Math.min(node.memoryBytes, need - shared);
  const zfsCacheBytes = Math.min(
    Math.max(0, node.zfsCacheBytes - node.zfsUnfilledBytes),
    node.memoryBytes - needed,
  );
  const used = needed + zfsCacheBytes;
  return {
    demandedCores: cores,
    cpu: Math.min(1, cores / node.cpus),
    ceilings: ceilingsOn(cluster, node, cores),
    memoryNeedBytes: need,
    memoryPressure: Math.max(0, 1 - (node.thrashesAboveBytes ?? need) / Math.max(1, need)),
    mergedFraction,
    ksmSharedBytes: shared,
    memoryLeftBytes: node.memoryBytes - need + shared,
    memoryUsedBytes: used,
    zfsCacheBytes,
    memoryFreeBytes: Math.round((node.memoryBytes - used) * (1 - node.pageCacheShare)),
  };
}

/** Returns the node's swap in bytes. It grows to hold whatever the scenario puts there. */
export function swapOf(cluster: Cluster, node: Node) {
  let used = node.swappingBytes;
  for (const guest of cluster.guestsOn(node.name)) used += guest.swappedBytes;
  const total = Math.max(SWAP_BYTES, used);
  return { total, used, free: total - used };
}

function nodeCores(cluster: Cluster, node: Node): number {
  const elapsed = cluster.elapsedMs();
  let cores = node.base.cpu;
  for (const guest of cluster.guestsOn(node.name)) cores += demandedCores(guest, elapsed);
  return cores;
}

/** @param cores The node's whole demand. */
function ceilingsOn(cluster: Cluster, node: Node, cores: number): CoreCeilings {
  if (cores <= node.cpus) return NO_CEILINGS;
  const guests = Array.from(cluster.guestsOn(node.name), (guest) => ({
    type: guest.type,
    wantedCores: demandedCores(guest, cluster.elapsedMs()),
  }));
  return shareCores(node.cpus, node.base.cpu, guests);
}

/** Returns the cores that a guest gets under its node's load. Proxmox reports these, and never the demand. */
export function grantedCores(guest: Guest, { ceilings }: NodeLoad, elapsedMs: number): number {
  return Math.min(demandedCores(guest, elapsedMs), ceilings[guest.type]);
}

/** Returns how many threads run on the node, or wait for its CPUs. */
function runnableThreads(cluster: Cluster, node: Node): number {
  const cores = nodeCores(cluster, node);
  if (!node.backlogs || cores <= node.cpus) return cores;
  const ceilings = ceilingsOn(cluster, node, cores);
  const backlogOf = (guest: Guest) =>
    backlogThreads(guest.cpus, demandedCores(guest, cluster.elapsedMs()), ceilings[guest.type]);
  return cores + sumBy([...cluster.guestsOn(node.name)], backlogOf);
}

/** Returns the fraction of the node's CPUs for which a thread waits. It reaches 1 at two runnable threads a CPU. */
export function nodeCpuPressure(cluster: Cluster, node: Node): number {
  return Math.min(1, Math.max(0, runnableThreads(cluster, node) / node.cpus - 1));
}

/** Returns the fraction of its time in which a guest waits for a CPU. */
export function guestCpuPressure(guest: Guest, { ceilings }: NodeLoad, elapsedMs: number): number {
  return Math.max(0, 1 - ceilings[guest.type] / demandedCores(guest, elapsedMs));
}

/**
 * Whether the node has memory for the guest. Guests that are migrating to the node count with all their
 * memory.
 */
export function hasMemoryFor(cluster: Cluster, node: Node, guest: Guest): boolean {
  let left = nodeLoad(cluster, node).memoryLeftBytes;
  for (const [vmid, arrival] of cluster.arrivals) {
    if (arrival.target === node.name && vmid !== guest.vmid)
      left -= arrival.totalBytes - arrival.arrivedBytes();
  }
  return hostMemoryBytes({ ...guest, status: 'running' }, cluster.elapsedMs()) <= left;
}

/** Returns the value that the load averages approach while the present demand lasts. */
export function settledLoadAverage(cluster: Cluster, node: Node): number {
  return node.loadPerBusyCpu * runnableThreads(cluster, node) + node.tasksInIoWait;
}

const WINDOWS_MS = [60_000, 300_000, 900_000] as const;

/**
 * Updates the load averages. Call it before every load change, because it assumes a constant load since the
 * last call.
 */
export function updateLoadAverage(cluster: Cluster, node: Node): void {
  const elapsed = cluster.now() - node.loadTime;
  if (elapsed <= 0) return;
  const target = settledLoadAverage(cluster, node);
  const [one, five, fifteen] = WINDOWS_MS.map((window, index) => {
    const before = node.loadAverage[index] ?? 0;
    return target + (before - target) * Math.exp(-elapsed / window);
  });
  node.loadAverage = [one ?? 0, five ?? 0, fifteen ?? 0];
  node.loadTime = cluster.now();
}
