import type { Cluster } from '../world/cluster.ts';
import type { Guest } from '../world/guest.ts';
import type { Node } from '../world/node.ts';
import type { TaskFailure } from '../world/tasks/task.ts';
import { type MigrationLog, sshCommand } from './migration-log.ts';
import { localDisks } from './volumes.ts';

/**
 * Logs the failed copy of a local volume (docs/development/proxmox-api.md §6.6). The error quotes only the shell
 * pipeline. The cause is in the output of the pipeline's programs, which precedes the error.
 */

interface Copy {
  readonly cluster: Cluster;
  readonly guest: Guest;
  readonly target: Node;
  readonly log: MigrationLog;
}

type Fault =
  /** @param storage The storage that fails. By default, it is that of the first local volume. */
  | { readonly kind: 'WriteError'; readonly reason: string; readonly storage?: string }
  | { readonly kind: 'LostConnection' };

/** Returns the failure of the task. Without a local volume there is no pipeline, so the error is the plain reason. */
export function failCopy(copy: Copy, fault: Fault, cleanup: readonly string[]): TaskFailure {
  const { cluster, guest, target, log } = copy;
  const isWriteError = fault.kind === 'WriteError';
  const volume = localDisks(cluster, guest).find(
    ({ kind, storage }) => kind !== 'cdrom' && (!isWriteError || storage === (fault.storage ?? storage)),
  );
  if (!volume) return log.phaseOneFailure(isWriteError ? fault.reason : 'lost connection to target', cleanup);
  const { volumeId, storage } = volume;
  const isZfs = cluster.scenario.storages.some(({ name, type }) => name === storage && type === 'zfspool');
  const programs = (isZfs ? zfsPrograms : ddPrograms)(volumeId.slice(storage.length + 1));
  const complaint = isWriteError ? programs.receiverError(fault.reason) : lostConnection(target);
  for (const line of [programs.start, ...complaint, ...programs.brokenPipe]) log.line(line);
  const stream = `${volumeId} ${programs.format} -`;
  const pipeline = `set -o pipefail && pvesm export ${stream} | ${sshCommand(target, `-- pvesm import ${stream}`)}`;
  const error = `command '${pipeline}' failed: exit code ${isWriteError ? 1 : 255}`;
  if (volume.replicate && cluster.replication.targetsOf(guest.vmid).includes(target.name)) {
    log.line(`end replication job with error: ${error}`);
    return log.phaseOneFailure(error, cleanup);
  }
  const stale = `ERROR: found stale volume copy '${volumeId}' on node '${target.name}'`;
  const summary = `storage migration for '${volumeId}' to storage '${storage}' failed - ${error}`;
  return log.phaseOneFailure(summary, guest.type === 'lxc' ? [stale, ...cleanup] : cleanup);
}

function zfsPrograms(name: string) {
  const dataset = `rpool/data/${name}`;
  return {
    format: 'zfs',
    start: `full send of ${dataset}@__migration__ estimated size is 1.21G`,
    receiverError: (reason: string) => [
      `cannot receive new filesystem stream: ${reason}`,
      `cannot open '${dataset}': dataset does not exist`,
      `command 'zfs recv -F -- ${dataset}' failed: exit code 1`,
    ],
    brokenPipe: [
      `warning: cannot send '${dataset}@__migration__': Broken pipe`,
      `command 'zfs send -Rpv -- ${dataset}@__migration__' failed: got signal 13`,
    ],
  };
}

function ddPrograms(name: string) {
  const file = `/var/lib/vz/images/${name}`;
  return {
    format: 'raw+size',
    start: `Formatting '${file}', fmt=raw preallocation=off`,
    receiverError: (reason: string) => [
      `dd: error writing '${file}': ${reason}`,
      '257+0 records in',
      '256+0 records out',
      '16777216 bytes (17 MB, 16 MiB) copied, 0.2 s, 83.9 MB/s',
      `command 'dd 'of=${file}' 'conv=sparse' 'bs=64k'' failed: exit code 1`,
    ],
    brokenPipe: [`command 'dd 'if=${file}' 'bs=4k' 'status=progress'' failed: got signal 13`],
  };
}

function lostConnection({ ip }: Node): readonly string[] {
  return [
    `Read from remote host ${ip}: Connection reset by peer`,
    'client_loop: send disconnect: Broken pipe',
  ];
}
