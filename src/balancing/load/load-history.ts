import { addTo } from '../../lib/collections.ts';
import type { Load } from '../model/cluster.ts';

/**
 * The VMID of a guest, or the name of a node. The load stored under a node's name is the node's overhead: its
 * total load minus the load of its guests, and minus the ZFS cache that it reports. A guest's memory is what its
 * node would get back without it.
 */
export type LoadKey = number | string;

export type Loads = ReadonlyMap<LoadKey, Load>;

/**
 * The loads of a cluster at one moment. The operator keeps an hour of samples for each cluster, so the format
 * is compact: samples with the same keys share one key list, and each load takes 8 bytes.
 */
export interface LoadSample {
  /** The sample's time, in epoch milliseconds on the Proxmox clock. */
  readonly time: number;
  readonly keys: readonly LoadKey[];
  /** Two values for each key: the busy CPUs and the memory in bytes. */
  readonly values: Float32Array;
  readonly placement?: SampledPlacement;
  /** The names of the nodes whose CPUs had run out. */
  readonly saturatedNodes?: readonly string[];
}

/** Where the guests ran at the time of a sample. */
export interface SampledPlacement {
  /** A checksum of the guests that each node ran, by node name. A node without guests is absent. */
  readonly checksums: ReadonlyMap<string, number>;
  /** Whether the memory of any guest was an estimate. */
  readonly hasEstimates: boolean;
}

/** Summarises which of the running guests are on which node. */
export function samplePlacement(
  guests: readonly Pick<GuestWithLoad, 'vmid' | 'node' | 'isEstimated'>[],
): SampledPlacement {
  const checksums = new Map<string, number>();
  // Unlike a sum of VMIDs, a sum of their cubic roots differs when 101 and 104 take the place of 102 and 103.
  for (const { vmid, node } of guests) addTo(checksums, node, Math.round(Math.cbrt(vmid) * 2 ** 28));
  return { checksums, hasEstimates: guests.some(({ isEstimated }) => isEstimated) };
}

/** Packs loads into a sample. It reuses the key list of the earlier sample `before` if possible. */
export function packLoads(time: number, loads: Loads, before?: LoadSample): LoadSample {
  const isSame = before?.keys.length === loads.size && before.keys.every((key) => loads.has(key));
  const keys = isSame ? before.keys : [...loads.keys()];
  const values = new Float32Array(2 * keys.length);
  keys.forEach((key, position) => {
    const load = loads.get(key);
    values[2 * position] = load?.busyCpus ?? 0;
    values[2 * position + 1] = load?.memoryBytes ?? 0;
  });
  return { time, keys, values };
}

/** Returns the average load of each key, over the samples that contain the key. */
export function averageLoads(samples: readonly LoadSample[]): Loads {
  const sums = new Map<LoadKey, { busyCpus: number; memoryBytes: number; count: number }>();
  for (const { keys, values } of samples) {
    keys.forEach((key, position) => {
      const sum = sums.get(key) ?? { busyCpus: 0, memoryBytes: 0, count: 0 };
      sum.busyCpus += values[2 * position] ?? 0;
      sum.memoryBytes += values[2 * position + 1] ?? 0;
      sum.count += 1;
      sums.set(key, sum);
    });
  }
  return new Map(
    [...sums].map(([key, { busyCpus, memoryBytes, count }]) => [
      key,
      { busyCpus: busyCpus / count, memoryBytes: memoryBytes / count },
    ]),
  );
}

/** Returns the most memory of each key in any of the samples. */
export function peakMemoryBytes(samples: readonly LoadSample[]): ReadonlyMap<LoadKey, number> {
  const peaks = new Map<LoadKey, number>();
  for (const { keys, values } of samples) {
    keys.forEach((key, position) => {
      peaks.set(key, Math.max(peaks.get(key) ?? 0, values[2 * position + 1] ?? 0));
    });
  }
  return peaks;
}

/** A guest that runs on a node. */
export interface GuestWithLoad {
  readonly vmid: number;
  readonly node: string;
  readonly load: Load;
  /** Whether the guest arrived or started so recently that its stats and its node's stats are stale. */
  readonly settling: boolean;
  /** Whether the memory in `load` is an estimate. The node's overhead then holds the opposite error. */
  readonly isEstimated?: boolean;
}

/**
 * Splits each node's load into the loads of its guests and its own overhead. If a guest is `settling`, both
 * its load and its node's overhead are omitted, because they are stale.
 */
export function splitLoads(
  nodes: ReadonlyMap<string, Load>,
  guests: readonly GuestWithLoad[],
): Map<LoadKey, Load> {
  const loads = new Map<LoadKey, Load>(nodes);
  for (const { vmid, node, load, settling } of guests) {
    const overhead = loads.get(node);
    if (settling) loads.delete(node);
    if (settling) continue;
    loads.set(vmid, load);
    if (overhead === undefined) continue;
    loads.set(node, {
      busyCpus: overhead.busyCpus - load.busyCpus,
      memoryBytes: overhead.memoryBytes - load.memoryBytes,
    });
  }
  return loads;
}
