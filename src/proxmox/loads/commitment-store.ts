import type { Loads } from '../../balancing/load/load-history.ts';
import { type OnlineNode, onlineNodes } from '../../balancing/model/cluster.ts';
import type { Commitments } from '../../balancing/model/commitments.ts';
import { sumBy } from '../../lib/collections.ts';
import type { Inventory } from '../inventory/inventory.ts';
import type { BoundReader } from '../responses/reader.ts';
import { createDormancyCache } from './dormant-guests.ts';
import { reportedMemoryBytes } from './node-history.ts';

/** This many readings cover an hour at the default `probeInterval`. */
const MAX_READINGS = 60;
/** A VM on its way to a node looks like the host's own memory, so the highest readings do not count. */
const QUANTILE = 0.75;
const STEP_BYTES = 2 ** 28;

interface HostRecord {
  /** Oldest first. */
  readonly readings: readonly number[];
  readonly steadyBytes: number;
}

/** Collects the `Commitments` of a cluster. Until it has observed a node, that node's present reading counts. */
export function createCommitmentStore() {
  const hosts = new Map<string, HostRecord>();
  const dormancy = createDormancyCache();
  return {
    /** Records that these guests run. */
    observeRunning: dormancy.forget,
    /** Records a sample of the loads. */
    observe(loads: Loads, onlineNames: ReadonlySet<string>): void {
      for (const name of hosts.keys()) if (!onlineNames.has(name)) hosts.delete(name);
      for (const name of onlineNames) {
        const own = loads.get(name);
        if (own) hosts.set(name, withReading(hosts.get(name), own.memoryBytes));
      }
    },
    /** @param vmids The guests whose history is read. The default is every container and every stopped guest. */
    async read(
      { cluster, proxmoxTime }: Inventory,
      reader: BoundReader,
      vmids?: readonly number[],
    ): Promise<Commitments> {
      const byNode = Map.groupBy(cluster.guests, ({ node }) => node);
      const presentBytes = ({ name, stats: { memoryUsedBytes, zfsCacheBytes = 0 } }: OnlineNode) =>
        roundUp(memoryUsedBytes - zfsCacheBytes - sumBy(byNode.get(name) ?? [], reportedMemoryBytes));
      const hostBytes = new Map(
        onlineNodes(cluster).map((node) => [
          node.name,
          hosts.get(node.name)?.steadyBytes ?? presentBytes(node),
        ]),
      );
      return { hostBytes, ...(await dormancy.read(cluster, proxmoxTime, reader, vmids)) };
    },
  };
}

/** The figure falls only by more than one step, so that readings near a step do not make it waver. */
function withReading(before: HostRecord | undefined, bytes: number): HostRecord {
  const readings = [...(before?.readings ?? []), bytes].slice(-MAX_READINGS);
  const sorted = readings.toSorted((left, right) => left - right);
  const usualBytes = roundUp(sorted[Math.round(QUANTILE * (sorted.length - 1))] ?? bytes);
  const holds = before?.steadyBytes === usualBytes + STEP_BYTES;
  return { readings, steadyBytes: holds ? before.steadyBytes : usualBytes };
}

function roundUp(bytes: number): number {
  return Math.max(0, Math.ceil(bytes / STEP_BYTES) * STEP_BYTES);
}
