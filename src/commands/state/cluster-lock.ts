import * as fs from 'node:fs/promises';
import { dirname } from 'node:path';
import type { Clock } from '../../lib/clock.ts';
import { invalidInput, messageOf, OperatorError } from '../../lib/errors.ts';
import { fieldsOf } from '../../lib/fields.ts';
import type { Leadership } from '../../migrations/migration-context.ts';

/** A lock that prevents concurrent runs of `cslb balance` on the same cluster. */
export interface RunLock extends Leadership {
  /** The signal that is aborted when the lock may have expired. */
  readonly lost: AbortSignal;
  release(): Promise<void> | void;
}

/** The file operations with which pmxcfs, the Proxmox cluster file system, implements locks. */
export interface LockOperations {
  mkdir(path: string): Promise<unknown>;
  rmdir(path: string): Promise<void>;
  utimes(path: string, accessedSeconds: number, modifiedSeconds: number): Promise<void>;
}

const RENEW_INTERVAL_MS = 15_000;
/**
 * How long after its last renewal the lock still counts as held. This leaves a safety margin, because pmxcfs
 * lets another node break the lock after 120 s.
 */
const RENEW_DEADLINE_MS = 90_000;
/** How long to wait after an unlock request, because pmxcfs processes the request asynchronously. */
const UNLOCK_DELAY_MS = 500;

/**
 * Takes a cluster-wide lock and renews it until it is released. Returns undefined if another run holds it.
 * @param path A directory directly below `priv/lock` of pmxcfs.
 * @throws OperatorError `NotQuorate` or `InvalidInput`
 */
export async function takeClusterLock(
  path: string,
  clock: Clock,
  files: LockOperations = fs,
): Promise<RunLock | undefined> {
  let renewedAt = clock.monotonic();
  if (!(await acquire(path, clock, files))) return undefined;
  const lost = new AbortController();
  const released = new AbortController();

  function isCertain(): boolean {
    if (clock.monotonic() - renewedAt >= RENEW_DEADLINE_MS) {
      lost.abort(
        new Error(
          `The lock ${path} could not be renewed, so this run stops: check the quorum with \`pvecm status\``,
        ),
      );
    }
    return !lost.signal.aborted;
  }

  async function keepRenewing(): Promise<void> {
    for (;;) {
      await clock.deadline(RENEW_INTERVAL_MS, released.signal).catch(() => undefined);
      if (released.signal.aborted || !isCertain()) return;
      const startedAt = clock.monotonic();
      const nowSeconds = clock.now() / 1_000;
      try {
        await files.utimes(path, nowSeconds, nowSeconds);
        if (isCertain()) renewedAt = startedAt;
      } catch {
        // Retry at the next interval, because the node may regain quorum before the renew deadline.
      }
    }
  }

  const renewing = keepRenewing();
  return {
    isCertain,
    lost: lost.signal,
    async release() {
      released.abort();
      await renewing;
      // Remove the lock only if this run still holds it, because another run may have taken over an expired
      // lock. If the removal fails, the lock expires by itself.
      if (isCertain()) await files.rmdir(path).catch(() => undefined);
    },
  };
}

async function acquire(path: string, clock: Clock, files: LockOperations): Promise<boolean> {
  await create(dirname(path), files);
  if (await create(path, files)) return true;
  // Setting the modification time to 0 asks pmxcfs to remove an expired lock. Ignore errors, because the call
  // may fail even if the lock is removed.
  await files.utimes(path, 0, 0).catch(() => undefined);
  await clock.sleep(UNLOCK_DELAY_MS);
  return await create(path, files);
}

/** Creates a directory. Returns false if it already exists. */
async function create(path: string, files: LockOperations): Promise<boolean> {
  try {
    await files.mkdir(path);
    return true;
  } catch (error) {
    const { code } = fieldsOf(error);
    if (code === 'EEXIST') return false;
    if (code !== 'EACCES') throw invalidInput(`${path}: cannot be created: ${messageOf(error)}.`, error);
    const message = `${path} cannot be created: run cslb as root, and check the quorum with \`pvecm status\`.`;
    throw new OperatorError('NotQuorate', message, { cause: error });
  }
}
