import { localDevices, missingDevices } from './devices.ts';
import type { MigrationContext } from './migration.ts';
import { inactiveStorageError, localDisks, missingVolume, storageError, volumeError } from './volumes.ts';

// Storages that can send a volume together with its snapshots.
const SENDS_SNAPSHOTS = ['zfspool', 'dir', 'nfs', 'btrfs'];

/**
 * Runs the checks of `qmigrate` before the transfer. Throws a `TaskFailure` if one fails
 * (docs/development/proxmox-api.md §6.6).
 */
export function checkVm(work: MigrationContext): void {
  const { cluster, guest, target, options, log } = work;
  const running = guest.status !== 'stopped';
  if (
    cluster.replication
      .jobs()
      .some((job) => job.removing && job.guest === guest.vmid && job.target === target.name)
  ) {
    throw log.aborted('refusing to migrate replicated VM whose replication job is marked for removal');
  }
  const lost = missingVolume(cluster, guest);
  if (lost !== undefined) throw log.aborted(lost);
  const devices = localDevices(cluster, guest, running);
  if (devices.blocking.length > 0 && (running || !options.force)) {
    throw log.aborted(`can't migrate VM which uses local devices: ${devices.blocking.join(', ')}`);
  }
  const missing = missingDevices(devices, target.name);
  if (missing.length > 0) {
    throw log.aborted(`can't migrate to '${target.name}': missing mapped devices ${missing.join(', ')}`);
  }
  checkStorages(work);
  checkDisks(work);
}

/** Unlike the preconditions and the request, the task of a VM or a container also checks unused disks. */
export function checkStorages({ cluster, guest, target, options, log }: MigrationContext): void {
  const nodes = options.targetStorage === undefined ? [guest.node, target.name] : [guest.node];
  const error =
    storageError(cluster, guest.disks, nodes) ??
    nodes.map((name) => inactiveStorageError(cluster.node(name), localDisks(cluster, guest))).find(Boolean);
  if (error !== undefined) throw log.aborted(error);
}

function checkDisks({ cluster, guest, target, options, log }: MigrationContext): void {
  const running = guest.status !== 'stopped';
  const replicated = cluster.replication.targetsOf(guest.vmid).includes(target.name);
  const disks = localDisks(cluster, guest);
  const attached = disks.filter((disk) => disk.kind === 'disk' || disk.kind === 'efi');
  const problems = disks.flatMap((disk) => {
    if (running && attached.includes(disk) && !options.withLocalDisks) {
      return [[disk.volumeId, "can't live migrate attached local disks without with-local-disks option"]];
    }
    if (disk.kind === 'cdrom') return [[disk.volumeId, 'local cdrom image']];
    const fault = volumeError(guest, disk);
    if (fault !== undefined) return [[disk.volumeId, fault]];
    if (disk.snapshots.length === 0 || (replicated && disk.replicate)) return [];
    if (running) {
      return [[disk.volumeId, 'online storage migration not possible if non-replicated snapshot exists']];
    }
    const type = cluster.scenario.storages.find((storage) => storage.name === disk.storage)?.type ?? '';
    return SENDS_SNAPSHOTS.includes(type) ? [] : [[disk.volumeId, 'non-migratable snapshot exists']];
  });
  if (problems.length === 0) return;
  for (const [volume, problem] of problems) log.line(`can't migrate local disk '${volume}': ${problem}`);
  throw log.phaseOneFailure("Problem found while scanning volumes - can't migrate VM - check log");
}
