import { existsSync, readFileSync, statSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { messageOf, OperatorError } from '../../lib/errors.ts';
import { readIfPresent } from '../files/state-directory.ts';
import type { RunLock } from './cluster-lock.ts';
import { replaceFile } from './record-file.ts';
import type { RecordStore } from './run-record.ts';

/** Whether pmxcfs, the Proxmox cluster file system, is mounted. Only pmxcfs has the file `.members`. */
export function isMounted(mountPoint: string): boolean {
  return existsSync(join(mountPoint, '.members'));
}

/**
 * Returns a store that keeps the state of `cslb balance` in pmxcfs. The store writes only while the lock is
 * held, so that it cannot overwrite a later run's state. File errors count as transient, because a lost
 * quorum or a restart of pmxcfs can cause them.
 */
export function sharedRecordFile(mountPoint: string, file: string, lock: RunLock): RecordStore {
  const fail = (verb: 'read' | 'written', cause: unknown): never => {
    const message = `${file} cannot be ${verb} (${messageOf(cause)}): check \`pvecm status\` and \`systemctl status pve-cluster\`.`;
    throw new OperatorError('NotQuorate', message, { cause });
  };
  return {
    name: file,
    async read() {
      const text = await readIfPresent(file).catch((error: unknown) => fail('read', error));
      if (text === undefined && !isMounted(mountPoint)) fail('read', new Error('not mounted'));
      return text;
    },
    async write(text) {
      // Do not create directories recursively. While pmxcfs is unmounted, that would write into its mount
      // point, and pmxcfs does not start if the mount point is not empty.
      if (!existsSync(dirname(file)))
        await mkdir(dirname(file)).catch((error: unknown) => fail('written', error));
      if (!lock.isCertain()) throw lock.lost.reason;
      await replaceFile(file, text).catch((error: unknown) => fail('written', error));
    },
  };
}

/**
 * Returns a function that reports whether the policy file has changed since `watchPolicy` was called. An
 * admin can thus stop `cslb balance` by editing the file, without knowing which node runs the command. A
 * policy that was read from a pipe is not watched.
 */
export function watchPolicy(file: string): () => string | undefined {
  const initial = readRegularFile(file);
  return () => {
    const current = readRegularFile(file);
    if (current === initial) return undefined;
    return `${file} ${current === undefined ? 'cannot be read' : 'was changed'}`;
  };
}

function readRegularFile(file: string): string | undefined {
  try {
    return statSync(file).isFile() ? readFileSync(file, 'utf8') : undefined;
  } catch {
    return undefined;
  }
}
