import { join } from 'node:path';
import { systemClock } from '../../lib/clock.ts';
import { invalidInput, orInvalidInput, usageError } from '../../lib/errors.ts';
import { SOLE_LEADERSHIP } from '../../migrations/migration-context.ts';
import { notQuorate } from '../../migrations/quorum.ts';
import type { KnownCluster } from '../../proxmox/access/identity.ts';
import type { CommandIo } from '../command.ts';
import { stateDirectory } from '../files/state-directory.ts';
import { type RunLock, takeClusterLock } from './cluster-lock.ts';
import { type LockTaker, takeFileLock } from './file-lock.ts';
import { fileNameOf, findStateFile } from './find-state-file.ts';
import { makeParentDirectory, recordFile } from './record-file.ts';
import type { StateFile } from './run-record.ts';
import { isMounted, lacksQuorum, sharedRecordFile } from './shared-state.ts';

/** Where runs keep their state: on this machine, or in the cluster file system that all nodes share. */
export type StateLocation =
  | { readonly kind: 'Local'; readonly file: string | undefined }
  | { readonly kind: 'Shared'; readonly mountPoint: string };

interface RunState {
  readonly store: StateFile;
  readonly lock: RunLock;
}

interface StateRequest {
  readonly cluster: KnownCluster;
  readonly isDryRun: boolean;
  readonly taker: LockTaker;
}

export const NO_LOCK: RunLock = {
  ...SOLE_LEADERSHIP,
  lost: new AbortController().signal,
  release: () => undefined,
};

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
 * Takes the lock that all nodes share. It needs nothing from the API, so a node that loses reads nothing.
 * Returns undefined if another run holds the lock.
 * @throws OperatorError `NotQuorate`
 */
export async function takeSharedLock(mountPoint: string): Promise<RunLock | undefined> {
  // A node without quorum may still see a lock that was released long ago, and would wrongly report that
  // another run is active.
  if (await lacksQuorum(mountPoint)) throw notQuorate();
  // Use the system clock instead of the command's injected clock, because pmxcfs expires locks in real time.
  return await takeClusterLock(join(mountPoint, 'priv', 'lock', 'cslb'), systemClock);
}

/**
 * Opens the state of a cluster, and locks a local one. Returns undefined if another run holds that lock. A
 * dry run writes nothing, and takes no local lock.
 * @param sharedLock The result of `takeSharedLock`, or `NO_LOCK`. The caller releases it.
 */
export async function openRunState(
  location: StateLocation,
  { cluster, isDryRun, taker }: StateRequest,
  sharedLock: RunLock,
  env: CommandIo['env'],
): Promise<RunState | undefined> {
  const store = await readOnlyState(location, cluster, env);
  const { name: file } = store;
  const lock = { ...sharedLock, release: NO_LOCK.release };
  if (isDryRun) return { store, lock };
  if (location.kind === 'Shared')
    return { store: { ...store, ...sharedRecordFile(location.mountPoint, file, lock) }, lock };
  await makeParentDirectory(file);
  const fileLock = takeFileLock(file, taker);
  return fileLock && { store: { ...store, ...recordFile(file, false) }, lock: { ...NO_LOCK, ...fileLock } };
}

/**
 * Returns the cluster's state file, which ignores writes.
 * @throws OperatorError `InvalidInput`
 */
export async function readOnlyState(
  location: StateLocation,
  cluster: KnownCluster,
  env: CommandIo['env'],
): Promise<StateFile> {
  if (location.kind === 'Local' && location.file !== undefined) return recordFile(location.file, true);
  const directory =
    location.kind === 'Shared' ? join(location.mountPoint, 'priv', 'cslb') : stateDirectory(env);
  const file = await orInvalidInput(
    findStateFile(directory, cluster),
    (why) => `${directory}: cannot be read: ${why}.`,
  );
  const ownFile = join(directory, fileNameOf(cluster.identity));
  return { ...recordFile(file, true), ...(file !== ownFile && { unusedName: ownFile }) };
}
