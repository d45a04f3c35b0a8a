import type { Cluster } from '../../../simulator/world/cluster.ts';
import { demandedCores, hostMemoryBytes } from '../../../simulator/world/guest.ts';
import { nodeLoad } from '../../../simulator/world/load.ts';

export type TrueNode = ReturnType<typeof trueNodes>[number];

/** Returns the nodes' loads from the simulator's own state. `cpu` and `memory` are fractions of the node. */
export function trueNodes(cluster: Cluster) {
  const elapsedMs = cluster.elapsedMs();
  return [...cluster.nodes.values()].map((node) => {
    const load = nodeLoad(cluster, node);
    const { name, cpus, memoryBytes } = node;
    return {
      ...{ name, cpus, memoryBytes },
      /** It exceeds 1 if the guests want more than the node has. */
      cpu: load.demandedCores / cpus,
      memory: 1 - load.memoryLeftBytes / memoryBytes,
      /** The fraction of the node's memory that KSM saves. */
      merged: load.ksmSharedBytes / memoryBytes,
      guests: [...cluster.guestsOn(name)].map((guest) => ({
        vmid: guest.vmid,
        type: guest.type,
        cores: demandedCores(guest, elapsedMs),
        configuredBytes: guest.memoryBytes,
        hostBytes: hostMemoryBytes(guest, elapsedMs),
        /** What the node gets back if the guest leaves, which KSM makes less than `hostBytes`. */
        freedBytes:
          hostMemoryBytes(guest, elapsedMs) * (1 - (guest.type === 'qemu' ? load.mergedFraction : 0)),
      })),
    };
  });
}
