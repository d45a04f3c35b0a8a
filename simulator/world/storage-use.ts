import type { StorageSpecification } from '../scenario/document.ts';
import type { Cluster } from './cluster.ts';
import type { Guest } from './guest.ts';

/**
 * Returns the bytes used on a node's storage: the initial usage, minus disks that left, plus disks that
 * arrived or are arriving. The result may exceed the storage's size.
 */
export function usedBytesOn(cluster: Cluster, storage: StorageSpecification, node: string): number {
  if (storage.shared) return storage.usedBytes;
  const bytesOf = (guests: Iterable<{ readonly disks: readonly Disk[] }>) =>
    [...guests]
      .flatMap(({ disks }) => disks)
      .reduce((sum, disk) => sum + (disk.storage === storage.name ? disk.sizeBytes : 0), 0);
  const arriving = cluster.tasks.running().flatMap(({ migration, type }) => {
    const guest = migration?.target === node && type !== 'hamigrate' && cluster.guests.get(migration.vmid);
    return guest && guest.node !== node ? [guest] : [];
  });
  const before = cluster.scenario.guests.filter((guest) => guest.node === node);
  const now = [...cluster.guestsOn(node), ...arriving];
  return Math.max(0, storage.usedBytes + bytesOf(now) - bytesOf(before));
}

/** Returns the first storage on the node that the guest's disks would overfill, if any. */
export function overfullStorage(cluster: Cluster, guest: Guest, node: string): string | undefined {
  const needed = new Set(guest.disks.map(({ storage }) => storage));
  return cluster
    .storagesOn(node)
    .find((storage) => needed.has(storage.name) && usedBytesOn(cluster, storage, node) > storage.sizeBytes)
    ?.name;
}

interface Disk {
  readonly storage: string;
  readonly sizeBytes: number;
}
