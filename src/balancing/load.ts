import {
  type Cluster,
  type Guest,
  hasHugepages,
  type Load,
  type OnlineNode,
  withFigures,
} from './cluster.ts';
import { memoryDemandBytes } from './optimize/unit.ts';

const NO_LOAD: Load = { busyCpus: 0, memoryBytes: 0 };
/** A cap far above any real machine, which keeps sums finite whatever Proxmox reports. */
const MOST_CPUS = 1e9;

export function presentLoad(guest: Guest): Load {
  if (guest.status === 'stopped') return NO_LOAD;
  return {
    busyCpus: Math.min(MOST_CPUS, guest.cpuUsedShare * guest.cpuCount),
    memoryBytes: memoryDemandBytes(guest),
  };
}

/** Returns the guest's load for balancing: its average if known, and otherwise its current load. */
export function comparedLoad(guest: Guest): Load {
  if (guest.status === 'stopped') return NO_LOAD;
  const { average } = guest;
  if (average === undefined) return presentLoad(guest);
  return hasHugepages(guest) ? { ...average, memoryBytes: memoryDemandBytes(guest) } : average;
}

/** Returns the node's current load, including its guests. */
export function presentNodeLoad({ figures }: OnlineNode): Load {
  return { busyCpus: figures.cpuUsedShare * figures.cpuThreads, memoryBytes: figures.memoryUsedBytes };
}

export function comparedNodeLoad(node: OnlineNode): Load {
  return node.average ?? presentNodeLoad(node);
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

/**
 * Counts swapped memory as used on nodes that are actively swapping. Such a node is short of memory even if
 * its stats show some as free.
 */
export function withSwappedMemory(cluster: Cluster): Cluster {
  return withFigures(cluster, ({ figures: { memoryUsedBytes, swappedBytes = 0 } }) => ({
    memoryUsedBytes: memoryUsedBytes + swappedBytes,
  }));
}
