import { spawnSync } from 'node:child_process';
import { closeSync, constants, existsSync, openSync, rmSync, writeFileSync } from 'node:fs';
import { invalidInput, messageOf } from '../../lib/errors.ts';
import { fieldsOf } from '../../lib/fields.ts';
import { withoutWarnings } from '../../lib/without-warnings.ts';

interface FileLock {
  release(): void;
}

/** The command that takes a lock. `Maintenance` stands for `cslb drain` and `cslb reboot`. */
export type LockTaker = 'Balance' | 'Maintenance';

type Attempt = FileLock | 'Busy' | 'Unsupported';

// https://www.sqlite.org/rescode.html#busy
const SQLITE_BUSY = 5;
/** The macOS flag that makes open(2) take an exclusive lock. Node has no constant for it. */
const O_EXLOCK = 0x20;

/**
 * Locks a state file. The lock is released when `release` is called, or when the process exits or is killed.
 * Returns undefined if another run holds the lock.
 *
 * Node.js has no file locking API, so this function locks through SQLite and through flock(1). Neither is
 * always available: Node.js 20 lacks SQLite, and the container image lacks flock(1). Every available lock is
 * taken, so that runs on different Node.js versions exclude each other.
 * @throws OperatorError `InvalidInput` if the lock cannot be created
 */
export function takeFileLock(file: string, taker: LockTaker = 'Balance'): FileLock | undefined {
  const held: FileLock[] = [];
  const release = () => {
    for (const lock of held.splice(0)) lock.release();
  };
  try {
    for (const take of [takeSqliteLock, takeFlock]) {
      const attempt = take(file);
      if (attempt === 'Busy') {
        release();
        return undefined;
      }
      if (attempt !== 'Unsupported') held.push(attempt);
    }
    if (held.length > 0) held.unshift(markHolder(file, taker));
  } catch (error) {
    release();
    throw invalidInput(`${file}: cannot be locked: ${messageOf(error)}.`, error);
  }
  if (held.length > 0) return { release };
  throw invalidInput(`${file}: cannot be locked: install flock (util-linux), or use Node 22.19 or newer.`);
}

/** Returns the command that holds the lock of a state file. The answer means nothing while the lock is free. */
export function holderOfFileLock(file: string): LockTaker {
  return existsSync(`${file}.maintenance`) ? 'Maintenance' : 'Balance';
}

/** Leaves a mark while a maintenance holds the lock. Every holder first removes the mark of a run that was killed. */
function markHolder(file: string, taker: LockTaker): FileLock {
  const mark = `${file}.maintenance`;
  const release = () => rmSync(mark, { force: true });
  release();
  if (taker === 'Maintenance') writeFileSync(mark, '');
  return { release };
}

function takeSqliteLock(file: string): Attempt {
  const sqlite = withoutWarnings(() => process.getBuiltinModule('node:sqlite'));
  if (sqlite === undefined) return 'Unsupported';
  const database = new sqlite.DatabaseSync(`${file}.lock`);
  try {
    database.exec('BEGIN EXCLUSIVE');
    return { release: () => database.close() };
  } catch (error) {
    database.close();
    if (fieldsOf(error).errcode === SQLITE_BUSY) return 'Busy';
    throw error;
  }
}

/**
 * Takes a flock(2) lock. The lock has its own file, because on NFS a flock(2) lock and a SQLite lock on the
 * same file would conflict.
 */
function takeFlock(file: string): Attempt {
  const path = `${file}.flock`;
  if (process.platform === 'darwin') return openLocked(path);
  const descriptor = openSync(path, 'a', 0o644);
  // flock(1) locks the file descriptor that it inherits from this process. The lock therefore outlives
  // flock(1), and lasts until this process closes the descriptor.
  const { status, signal, stderr, error } = spawnSync('flock', ['-n', '3'], {
    stdio: ['ignore', 'ignore', 'pipe', descriptor],
    env: { PATH: `/usr/bin:${process.env.PATH || '/bin'}` },
    encoding: 'utf8',
  });
  if (status === 0) return { release: () => closeSync(descriptor) };
  closeSync(descriptor);
  if (fieldsOf(error).code === 'ENOENT') return 'Unsupported';
  if (status === 1 && stderr === '') return 'Busy';
  throw error ?? new Error(stderr.trim() || `flock ended with ${signal ?? status}`);
}

function openLocked(path: string): Attempt {
  try {
    const descriptor = openSync(path, constants.O_CREAT | constants.O_NONBLOCK | O_EXLOCK, 0o644);
    return { release: () => closeSync(descriptor) };
  } catch (error) {
    if (fieldsOf(error).code === 'EAGAIN') return 'Busy';
    throw error;
  }
}
