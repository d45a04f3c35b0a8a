import { sumBy } from '../../src/lib/collections.ts';
import type { DiskSpecification } from '../scenario/disks.ts';
import type { Cluster } from '../world/cluster.ts';
import type { Process } from '../world/engine/process.ts';
import type { Guest } from '../world/guest.ts';
import type { Transfer } from '../world/network.ts';
import type { Node } from '../world/node.ts';
import type { Task } from '../world/tasks/task.ts';
import { formatSize, type MigrationLog } from './migration-log.ts';
import { disksToCopy } from './volumes.ts';

/**
 * Logs how QEMU mirrors a running VM's local disks to the target (docs/development/proxmox-api.md §7.3). The
 * lines of a mirror job have no timestamp.
 */

interface Copy {
  readonly cluster: Cluster;
  readonly task: Task;
  readonly guest: Guest;
  readonly target: Node;
  readonly log: MigrationLog;
}

/** From this machine version on, a job is named `mirror-SLOT` instead of `drive-SLOT`. */
const FIRST_BLOCKDEV_MACHINE = 10;

/** Returns the ID of the job that mirrors the disk in a slot, such as `mirror-scsi0`. */
export function mirrorJobId({ machine }: Guest, slot: string): string {
  const majorVersion = Number(/-(\d+)\.\d+/.exec(machine)?.[1]);
  return `${majorVersion >= FIRST_BLOCKDEV_MACHINE ? 'mirror' : 'drive'}-${slot}`;
}

/**
 * Follows a migration's transfer until it has copied the disks, one after another.
 *
 * @param poll Waits for the next look at the transfer, and throws if the migration has failed.
 */
export function* mirrorDisks(work: Copy, transfer: Transfer, poll: () => Process): Process {
  const { cluster, task, guest, target, log } = work;
  const disks = disksToCopy(cluster, guest, target.name);
  // Volumes that QEMU does not use as disks are copied first, without a mirror job.
  let earlierBytes = sumBy(disks, (disk) => (isMirrored(disk) ? 0 : disk.sizeBytes));
  while (transfer.doneBytes() < earlierBytes) yield* poll();
  const mirrored = disks.filter(isMirrored);
  if (mirrored.length === 0) return;
  log.line('starting storage migration');
  for (const { slot, sizeBytes } of mirrored) {
    log.line(
      `${slot}: start migration to nbd:unix:/run/qemu-server/${guest.vmid}_nbd.migrate:exportname=drive-${slot}`,
    );
    task.log.push(`drive mirror is starting for drive-${slot}`);
    const startTime = cluster.now();
    const logJob = (doneBytes: number) => {
      const status = jobStatus(doneBytes, sizeBytes, cluster.now() - startTime);
      if (sizeBytes > 0) task.log.push(`${mirrorJobId(guest, slot)}: ${status}`);
    };
    while (transfer.doneBytes() < earlierBytes + sizeBytes) {
      logJob(transfer.doneBytes() - earlierBytes);
      yield* poll();
    }
    logJob(sizeBytes);
    task.log.push("all 'mirror' jobs are ready");
    earlierBytes += sizeBytes;
  }
}

function isMirrored({ kind }: DiskSpecification): boolean {
  return kind === 'disk' || kind === 'efi';
}

function jobStatus(doneBytes: number, totalBytes: number, elapsedMs: number): string {
  const percent = ((100 * doneBytes) / totalBytes).toFixed(2);
  const status = `transferred ${formatSize(doneBytes)} of ${formatSize(totalBytes)} (${percent}%)`;
  return `${status} in ${formatElapsed(elapsedMs)}${doneBytes === totalBytes ? ', ready' : ''}`;
}

/** Formats a duration like `1h 5s`, without the units that are 0. */
function formatElapsed(milliseconds: number): string {
  const seconds = Math.round(milliseconds / 1_000);
  const parts = { h: Math.floor(seconds / 3_600), m: Math.floor(seconds / 60) % 60, s: seconds % 60 };
  const named = Object.entries(parts).flatMap(([unit, count]) => (count > 0 ? `${count}${unit}` : []));
  return named.join(' ') || '0s';
}
