import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { systemClock } from '../../lib/clock.ts';
import { invalidInput, usageError } from '../../lib/errors.ts';
import { SOLE_LEADERSHIP } from '../../migrations/migration-context.ts';
import type { CommandIo } from '../command.ts';
import { stateDirectory } from '../files/state-directory.ts';
import { type RunLock, takeClusterLock } from './cluster-lock.ts';
import { takeFileLock } from './file-lock.ts';
import { makeParentDirectory, recordFile } from './record-file.ts';
import type { StateFile } from './run-record.ts';
import { isMounted, sharedRecordFile } from './shared-state.ts';

/** Where runs keep their state: on this machine, or in the cluster file system that all nodes share. */
export type StateLocation =
  | { readonly kind: 'Local'; readonly file: string | undefined }
  | { readonly kind: 'Shared'; readonly mountPoint: string };

interface RunState {
  readonly store: StateFile;
  readonly lock: RunLock;
}

const NO_LOCK: RunLock = { ...SOLE_LEADERSHIP, lost: new AbortController().signal, release: () => undefined };

/**
 * Validates the values of `--state` and `--shared-state`.
 * @throws OperatorError `Usage` or `InvalidInput`
 */
export function stateLocation(file: string | undefined, mountPoint: string | undefined): StateLocation {
  if (mountPoint === undefined) return { kind: 'Local', file };
  if (file !== undefined) throw usageError('--state cannot be combined with --shared-state: remove one.');
  // Require pmxcfs, the Proxmox cluster file system, to be mounted. Otherwise the mount point is a local
  // directory, and every node would get its own lock.
  if (isMounted(mountPoint)) return { kind: 'Shared', mountPoint };
  throw invalidInput(
    `The Proxmox cluster file system is not mounted at ${mountPoint}: set --shared-state to /etc/pve, and check \`systemctl status pve-cluster\`.`,
  );
}

/**
 * Locks and opens the state of a cluster. Returns undefined if another run holds the lock. A dry run takes
 * no lock and writes nothing.
 */
export async function openRunState(
  location: StateLocation,
  { identity, isDryRun }: { readonly identity: string; readonly isDryRun: boolean },
  env: CommandIo['env'],
): Promise<RunState | undefined> {
  const file =
    location.kind === 'Shared'
      ? join(location.mountPoint, 'priv', 'cslb', fileNameOf(identity))
      : (location.file ?? join(stateDirectory(env), fileNameOf(identity)));
  const store = recordFile(file, isDryRun);
  if (isDryRun) return { store, lock: NO_LOCK };
  if (location.kind === 'Local') {
    await makeParentDirectory(file);
    const lock = takeFileLock(file);
    return lock && { store, lock: { ...NO_LOCK, ...lock } };
  }
  // Use the system clock instead of the command's injected clock, because pmxcfs expires locks in real time.
  const lock = await takeClusterLock(join(location.mountPoint, 'priv', 'lock', 'cslb'), systemClock);
  return lock && { store: sharedRecordFile(location.mountPoint, file, lock), lock };
}

/** Returns the state file's name for a cluster identity, such as `balance-lab-0a1b2c3d.json`. */
function fileNameOf(identity: string): string {
  const [name = ''] = identity.split('/');
  const digest = createHash('sha256').update(identity).digest('hex').slice(0, 8);
  return `balance-${name.replace(/[^\w-]/g, '_')}-${digest}.json`;
}
