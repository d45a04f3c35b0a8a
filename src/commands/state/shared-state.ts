import { existsSync, statSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { messageOf, OperatorError } from '../../lib/errors.ts';
import { fieldsOf, parseFields } from '../../lib/fields.ts';
import { readLimitedFileSync } from '../../lib/limited-file.ts';
import { YAML_FILE } from '../../lib/limited-yaml.ts';
import { readIfPresent } from '../files/state-directory.ts';
import type { RunLock } from './cluster-lock.ts';
import { replaceFile } from './record-file.ts';
import type { StateFile } from './run-record.ts';

/** Whether pmxcfs, the Proxmox cluster file system, is mounted. Only pmxcfs has the file `.members`. */
export function isMounted(mountPoint: string): boolean {
  return existsSync(join(mountPoint, '.members'));
}

/** Whether pmxcfs says that this node has no quorum. A node outside a cluster has no such entry. */
export async function lacksQuorum(mountPoint: string): Promise<boolean> {
  // If the file cannot be read, taking the lock reports the cause.
  const members = await readIfPresent(join(mountPoint, '.members')).catch(() => undefined);
  return fieldsOf(parseFields(members ?? '').cluster).quorate === 0;
}

/**
 * Returns a store that keeps the state of `cslb balance` in pmxcfs. The store writes only while the lock is
 * held, so that it cannot overwrite a later run's state. File errors count as transient, because a lost
 * quorum or a restart of pmxcfs can cause them.
 */
export function sharedRecordFile(mountPoint: string, file: string, lock: RunLock): StateFile {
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
 * Returns a function that reports whether the policy file differs from `text`, which the run's policy was
 * parsed from. An admin can thus stop `cslb balance` by editing the file, without knowing which node runs the
 * command. A policy that was read from a pipe is not read again.
 */
export function detectPolicyChange(file: string, text: string): (() => string | undefined) | undefined {
  if (isStream(file)) return undefined;
  return () => {
    const current = readRegularFile(file);
    if (current === text) return undefined;
    return `${file} ${current === undefined ? 'cannot be read' : 'was changed'}`;
  };
}

/** Whether the file is known to be standard input, a pipe or a device, which cannot be read twice. */
function isStream(file: string): boolean {
  try {
    return file === '-' || !statSync(file).isFile();
  } catch {
    return false;
  }
}

function readRegularFile(file: string): string | undefined {
  try {
    return statSync(file).isFile() ? readLimitedFileSync(file, YAML_FILE) : undefined;
  } catch {
    return undefined;
  }
}
