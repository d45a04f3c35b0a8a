import { addTo } from '../../../lib/collections.ts';
import { memoryDemandBytes } from '../../load/load.ts';
import {
  type Cluster,
  type Guest,
  onlineNodes,
  requiredMemoryBytes,
  withStats,
} from '../../model/cluster.ts';

/** How much memory the failover check assumes for each guest. */
export interface Sizing {
  /** Which guests are counted at their configured memory instead of their current use. Default: `Booting`. */
  readonly configured?: 'None' | 'Booting' | 'All';
  /** The additional memory that every guest needs, as a fraction: 0.2 for 20 %. */
  readonly growth?: number;
}

/** The time after boot during which a guest may still be allocating its memory. */
const BOOTING_SECONDS = 600;

/** Whether the guest has just booted. A live migration also resets a VM's uptime, but is not a boot. */
function isBooting({ uptimeSeconds, arrivedLive }: Guest): boolean {
  return uptimeSeconds < BOOTING_SECONDS && !arrivedLive;
}

/** Applies the sizing to the guests and to their nodes' used memory. Also returns the resized guests. */
export function withSizing(cluster: Cluster, { configured = 'Booting', growth = 0 }: Sizing) {
  const totals = new Map(onlineNodes(cluster).map(({ name, stats }) => [name, stats.memoryTotalBytes]));
  const countsInFull = (guest: Guest) =>
    (configured === 'All' || (configured === 'Booting' && isBooting(guest))) &&
    requiredMemoryBytes(guest) < guest.memoryMaxBytes &&
    // If a container's memory limit is at least the node's total memory, the container is effectively
    // unlimited. Do not use such a limit as its size.
    (guest.type === 'qemu' || guest.memoryMaxBytes < (totals.get(guest.node) ?? 0));
  const resized: Guest[] = [];
  const added = new Map<string, number>();
  const guests = cluster.guests.map((guest) => {
    const isFull = countsInFull(guest);
    if (guest.status === 'stopped' || guest.status === 'unknown' || (!isFull && growth === 0)) return guest;
    const resize = (bytes: number) => (isFull ? guest.memoryMaxBytes : bytes) * (1 + growth);
    const larger = {
      ...guest,
      memoryBytes: resize(guest.memoryBytes),
      memoryHostBytes: resize(guest.memoryHostBytes),
      memoryMaxBytes: resize(guest.memoryMaxBytes),
    };
    resized.push(larger);
    addTo(added, guest.node, memoryDemandBytes(larger));
    addTo(added, guest.node, -memoryDemandBytes(guest));
    return larger;
  });
  const sized = withStats({ ...cluster, guests }, ({ name, stats }) => ({
    memoryUsedBytes: stats.memoryUsedBytes + (added.get(name) ?? 0),
  }));
  return { cluster: sized, resized };
}
