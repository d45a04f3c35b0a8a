import { type Cluster, type Guest, hasHugepages, type Load, onlineNodes } from '../model/cluster.ts';
import { currentLoad, currentNodeLoad, heldLoad } from './load.ts';
import { type Loads, type SampledPlacement, samplePlacement, splitLoads } from './load-history.ts';

/** Puts a cluster's present readings into the form of a sample. */

export function currentLoads(cluster: Cluster): Loads {
  return splitLoads(
    new Map(onlineNodes(cluster).map((node) => [node.name, currentNodeLoad(node)])),
    cluster.guests.filter(isActive).map((guest) => ({ ...guest, load: currentHeldLoad(guest) })),
  );
}

export function currentPlacement({ guests }: Cluster): SampledPlacement {
  const isEstimated = (guest: Guest) => guest.memoryRetainedBytes !== undefined || hasHugepages(guest);
  return samplePlacement(
    guests
      .filter(isActive)
      .map((guest) => ({ vmid: guest.vmid, node: guest.node, isEstimated: isEstimated(guest) })),
  );
}

export function currentHeldLoad(guest: Guest): Load {
  return heldLoad(guest, currentLoad(guest));
}

export function isActive({ status }: Guest): boolean {
  return status !== 'stopped';
}
