import { tiesAtRestart } from '../../constraints/node-ties.ts';
import { isLocal, isVolumeUsed } from '../../constraints/volumes.ts';
import { examined, type Guest } from '../../model/cluster.ts';
import { type GuestVolume, isNeededToStart } from '../../model/guest-examination.ts';
import type { ClusterIndex } from '../../rules/cluster-index.ts';
import type { BoundBy } from '../model/verdict.ts';

/**
 * The local resources that block a live migration, but do not keep a guest from restarting on another node.
 * Every node can provide these resources.
 */
const ONLY_BLOCK_MIGRATION = ['clipboard=vnc', 'ivshmem', 'virtiofs'];

/**
 * Returns the local resource that keeps the guest from starting on any other node, if there is one. If the
 * guest's configuration has not been read, the guest is assumed to need no local resource.
 */
export function localDependency(guest: Guest, index: ClusterIndex): BoundBy | undefined {
  const { examination } = guest;
  if (examination?.kind !== 'Examined') return undefined;
  const isMapped = (device: string) => examination.mappedDevices?.devices.some(({ key }) => key === device);
  if (examination.devices.some((key) => !isMapped(key) && !ONLY_BLOCK_MIGRATION.includes(key)))
    return 'Passthrough';
  const lost = neededVolumes(examination.volumes).filter(
    (volume) =>
      isLocal(volume, index) &&
      !(volume.replicated && volume.kind === 'Disk' && currentReplicas(guest)?.length),
  );
  if (lost.length === 0) return undefined;
  return lost.every(({ kind }) => kind === 'Disk') ? 'LocalDisk' : 'LocalImage';
}

/** Returns the nodes to which the guest's disks are being replicated. A disabled job leaves an outdated copy. */
function currentReplicas({ replicationTargets, disabledReplicationTargets: disabled }: Guest) {
  return disabled ? replicationTargets?.filter((node) => !disabled.includes(node)) : replicationTargets;
}

/**
 * Returns the volumes that a guest needs to start. Unused and snapshot-only disks are not needed, and Proxmox
 * regenerates a cloud-init disk.
 */
export function neededVolumes(volumes: readonly GuestVolume[]): readonly GuestVolume[] {
  return volumes.filter((volume) => volume.kind !== 'CloudInit' && isVolumeUsed(volume));
}

/**
 * Returns the guest as it would start on another node after a failure. Migration preconditions no longer
 * apply, and a VM with the CPU type `host` uses the new node's CPU.
 */
export function asRestarted(guest: Guest, index: ClusterIndex): Guest {
  const examination = examined(guest);
  // A container's configured memory is only a limit, so the container can start on a node with less memory.
  const memoryMaxBytes = guest.type === 'lxc' ? 0 : guest.memoryMaxBytes;
  const recovered: Guest = { ...guest, memoryMaxBytes, homeNode: undefined, isRecovered: true, examination };
  if (examination === undefined) return recovered;
  const { cpu, mappedDevices } = examination;
  const volumes = neededVolumes(examination.volumes);
  return {
    ...recovered,
    replicationTargets: volumes.some((volume) => isLocal(volume, index)) ? currentReplicas(guest) : undefined,
    examination: {
      ...examination,
      allowedNodes: mappedDevices?.nodes,
      refusals: [],
      dependents: undefined,
      devices: [],
      lacks: examination.lacks.filter(isNeededToStart),
      ...(examination.ties && { ties: tiesAtRestart(examination.ties) }),
      volumes: volumes
        .filter((volume) => !isHidden(volume, index))
        .map((volume) => (volume.inSnapshot ? { ...volume, inSnapshot: false } : volume)),
      cpu: cpu?.kind === 'Named' ? cpu : undefined,
    },
  };
}

/**
 * Returns a storage that the guest needs but that is not visible with the Proxmox credentials in use.
 * `asRestarted` assumes that such a storage is available on every node.
 */
export function hiddenStorage(guest: Guest, index: ClusterIndex): string | undefined {
  return neededVolumes(examined(guest)?.volumes ?? []).find((volume) => isHidden(volume, index))?.storage;
}

function isHidden({ storage }: GuestVolume, index: ClusterIndex): boolean {
  return storage !== undefined && index.storage(storage) === undefined;
}
