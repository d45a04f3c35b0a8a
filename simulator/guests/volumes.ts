import type { DiskSpecification } from '../scenario/disks.ts';
import type { Cluster } from '../world/cluster.ts';
import type { Guest } from '../world/guest.ts';
import { lacksStorage, type Node } from '../world/node.ts';

export function isShared(cluster: Cluster, storage: string): boolean {
  return cluster.scenario.storages.find((each) => each.name === storage)?.shared ?? false;
}

/** Returns the guest's disks that are not on shared storage. */
export function localDisks(cluster: Cluster, guest: Guest): readonly DiskSpecification[] {
  return guest.disks.filter((disk) => !isShared(cluster, disk.storage));
}

/**
 * Returns the VMID that owns a volume, or 0 if it has no owner. As in PVE, the VMID is parsed from the name.
 */
function ownerOf({ volumeId }: DiskSpecification): number {
  const name = volumeId.slice(Math.max(0, volumeId.lastIndexOf('/')));
  return Number(/[/:-](?:vm|base|subvol|basevol)-(\d+)-/.exec(name)?.[1] ?? 0);
}

/** Returns why PVE cannot copy this disk even for a stopped guest, or undefined if it can. */
export function volumeError(guest: Guest, disk: DiskSpecification): string | undefined {
  if (disk.kind === 'cdrom' || disk.kind === 'cloudinit') return undefined;
  const owner = ownerOf(disk);
  if (owner !== guest.vmid) {
    return guest.type === 'qemu'
      ? `owned by other VM (owner = VM ${owner})`
      : `owned by other guest (owner = ${owner})`;
  }
  const base = /[:/]((?:base|basevol)-\d+-[^/:]+)\/./.exec(disk.volumeId)?.[1];
  return base === undefined ? undefined : `clone of '${base}'`;
}

/** Returns the disks that a migration must copy, excluding disks already replicated to `target`. */
export function disksToCopy(cluster: Cluster, guest: Guest, target: string): readonly DiskSpecification[] {
  const replicated = cluster.replication.targetsOf(guest.vmid).includes(target);
  return localDisks(cluster, guest).filter(
    (disk) => disk.kind !== 'cdrom' && !(replicated && disk.replicate),
  );
}

export function bytesToCopy(cluster: Cluster, guest: Guest, target: string): number {
  return disksToCopy(cluster, guest, target).reduce((sum, disk) => sum + disk.sizeBytes, 0);
}

/**
 * Returns the storages that the guest's attached disks and CD images need but that are missing or disabled on the
 * node.
 */
export function unavailableStorages(cluster: Cluster, guest: Guest, node: string): string[] {
  const available = new Set(
    cluster
      .storagesOn(node)
      .filter((storage) => !storage.disabled)
      .map((storage) => storage.name),
  );
  const needed = guest.disks.filter((disk) => disk.kind !== 'unused').map((disk) => disk.storage);
  return [...new Set(needed)].filter((storage) => !available.has(storage));
}

/** Returns PVE's error if the storage of one of the disks is not enabled on each of the nodes. It need not be reachable. */
export function storageError(
  cluster: Cluster,
  disks: readonly DiskSpecification[],
  nodes: readonly string[],
): string | undefined {
  for (const { storage: name } of disks) {
    const storage = cluster.scenario.storages.find((each) => each.name === name);
    if (storage === undefined || storage.deleted) return `storage '${name}' does not exist`;
    if (storage.disabled) return `storage '${name}' is disabled`;
    const lacking = nodes.find((node) => !cluster.storagesOn(node).includes(storage));
    if (lacking !== undefined) return `storage '${name}' is not available on node '${lacking}'`;
  }
  return undefined;
}

/** Returns PVE's error if the storage of one of the disks is down on the node. */
export function inactiveStorageError(node: Node, disks: readonly DiskSpecification[]): string | undefined {
  const disk = disks.find(({ storage }) => lacksStorage(node, storage));
  return disk && `could not activate storage '${disk.storage}'`;
}

/**
 * Returns an error if a guest recovered from a dead node cannot access one of its disks. Such a guest can
 * neither start nor migrate.
 */
export function missingVolume(cluster: Cluster, guest: Guest): string | undefined {
  const { recoveredFrom, node } = guest;
  if (recoveredFrom === undefined || recoveredFrom.node === node) return undefined;
  const [storage] = unavailableStorages(cluster, guest, node);
  if (storage !== undefined) return `storage '${storage}' is not available on node '${node}'`;
  const missing = localDisks(cluster, guest)
    .filter(({ kind }) => kind !== 'unused' && kind !== 'cloudinit')
    .find(({ kind, replicate }) => kind === 'cdrom' || !replicate || !recoveredFrom.replicas.includes(node));
  return missing && `volume '${missing.volumeId}' does not exist`;
}
