import { addTo } from '../../lib/collections.ts';
import {
  type ClusterNode,
  type Guest,
  hasHugepages,
  type Load,
  type OnlineNode,
  requiredMemoryBytes,
} from '../model/cluster.ts';

const NO_LOAD: Load = { busyCpus: 0, memoryBytes: 0 };
/** These caps are far above any real machine. They keep sums finite whatever Proxmox reports. */
const MAX_CPUS = 1e9;
export const MAX_BYTES = 1e18;

export function currentLoad(guest: Guest): Load {
  if (guest.status === 'stopped') return NO_LOAD;
  return {
    busyCpus: Math.min(MAX_CPUS, guest.cpuUsedShare * guest.cpuCount),
    memoryBytes: memoryDemandBytes(guest),
  };
}

/** Returns the guest's load for balancing: its average if known, and otherwise its current load. */
export function comparedLoad(guest: Guest): Load {
  if (guest.status === 'stopped') return NO_LOAD;
  const { average } = guest;
  if (average === undefined) return currentLoad(guest);
  return hasHugepages(guest) ? { ...average, memoryBytes: memoryDemandBytes(guest) } : average;
}

/** Returns the node's current load, including its guests. */
export function currentNodeLoad({ stats }: OnlineNode): Load {
  return { busyCpus: stats.cpuUsedShare * stats.cpuThreads, memoryBytes: stats.memoryUsedBytes };
}

/** Returns a node's present load without the ZFS cache that it reports, as a load sample has it. */
export function uncachedNodeLoad(node: OnlineNode): Load {
  const { memoryUsedBytes, zfsCacheBytes = 0 } = node.stats;
  return { ...currentNodeLoad(node), memoryBytes: memoryUsedBytes - zfsCacheBytes };
}

/** Returns the node's load for balancing, as it will be after the running migrations. */
export function comparedNodeLoad(node: OnlineNode): Load {
  const load = node.average ?? currentNodeLoad(node);
  return node.loadShift === undefined ? load : sumOfLoads([load, node.loadShift]);
}

export function sumOfLoads(loads: readonly Load[]): Load {
  return loads.reduce(
    (sum, load) => ({
      busyCpus: sum.busyCpus + load.busyCpus,
      memoryBytes: sum.memoryBytes + load.memoryBytes,
    }),
    NO_LOAD,
  );
}

/** Returns the memory that the guest will use on a target, or 0 if it is stopped. */
export function memoryDemandBytes(guest: Guest): number {
  if (guest.status === 'stopped') return 0;
  if (hasHugepages(guest)) return requiredFreeBytes(guest);
  return Math.min(MAX_BYTES, guest.memoryHostBytes > 0 ? guest.memoryHostBytes : guest.memoryBytes);
}

/** Returns the memory that the guest's node gets back if the guest leaves, or 0 if it is stopped. */
export function freedMemoryBytes(guest: Guest): number {
  return memoryDemandBytes(guest) - retainedMemoryBytes(guest);
}

/** Returns how much less memory the guest frees on its node than it will use on a target. */
export function retainedMemoryBytes(guest: Guest): number {
  const { status, memoryRetainedBytes = 0 } = guest;
  return memoryRetainedBytes === 0 || status === 'stopped' || hasHugepages(guest) ? 0 : memoryRetainedBytes;
}

/**
 * Returns the part of `retainedMemoryBytes` that really appears on a target: the merged pages of a VM that has a ceiling,
 * as on Proxmox VE 9. On version 8, most of that figure is only doubt.
 */
export function mergedMemoryBytes(guest: Guest): number {
  return guest.memoryCeilingBytes === undefined ? 0 : retainedMemoryBytes(guest);
}

/** Converts the load that a guest brings to a target into the load that it puts on its own node. */
export function heldLoad(guest: Guest, load: Load): Load {
  return { ...load, memoryBytes: load.memoryBytes - retainedMemoryBytes(guest) };
}

/** Returns the guest as it is after a migration, which separates its pages from those of other VMs. */
export function asMigrated(guest: Guest, target: string): Guest {
  const { memoryRetainedBytes: _, ...separate } = guest;
  return { ...separate, node: target };
}

/** Returns how much more memory each node uses after the moves, by node name. It is negative for a source. */
export function memoryChanges(
  moves: readonly { readonly guest: Guest; readonly target: string }[],
): ReadonlyMap<string, number> {
  const changes = new Map<string, number>();
  for (const { guest, target } of moves) {
    addTo(changes, guest.node, -freedMemoryBytes(guest));
    addTo(changes, target, memoryDemandBytes(guest));
  }
  return changes;
}

/** Returns the memory that must be free on the guest's target, or 0 if the guest is stopped. */
export function requiredFreeBytes(guest: Guest): number {
  return guest.status === 'stopped' ? 0 : Math.min(MAX_BYTES, requiredMemoryBytes(guest));
}

/** Returns the nodes with the load of the given guests added. */
export function nodesWithGuests(
  guests: readonly Guest[],
  nodes: readonly ClusterNode[],
): readonly ClusterNode[] {
  const byNode = Map.groupBy(guests, ({ node }) => node);
  return nodes.map((node) =>
    (byNode.get(node.name) ?? []).reduce((loaded, guest) => nodeWithGuest(guest, loaded), node),
  );
}

/** Returns the node with the guest's load added. */
export function nodeWithGuest(guest: Guest, node: ClusterNode): ClusterNode {
  if (node.availability !== 'Online') return node;
  const { cpuUsedShare, cpuThreads, memoryUsedBytes } = node.stats;
  const stats = {
    ...node.stats,
    cpuUsedShare: cpuUsedShare + (guest.cpuUsedShare * guest.cpuCount) / Math.max(1, cpuThreads),
    memoryUsedBytes: memoryUsedBytes + guest.memoryBytes,
  };
  return { ...node, stats };
}
