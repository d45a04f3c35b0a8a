import { open, rename, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { orInvalidInput } from '../../lib/errors.ts';
import { makePrivateDirectory, readIfPresent } from '../files/state-directory.ts';
import type { StateFile } from './run-record.ts';

/**
 * Returns a store that keeps the state of `cslb balance` in a file. File errors are thrown as `InvalidInput`,
 * because the user has to free disk space or fix permissions.
 * @param isDryRun Whether to skip all writes.
 */
export function recordFile(file: string, isDryRun: boolean): StateFile {
  return {
    name: file,
    read: () => orInvalidInput(readIfPresent(file), fileErrorMessage(file, 'read')),
    async write(text) {
      if (!isDryRun) await orInvalidInput(replaceFile(file, text), fileErrorMessage(file, 'written'));
    },
  };
}

/**
 * Creates the directory that contains `file`.
 * @throws OperatorError `InvalidInput`
 */
export function makeParentDirectory(file: string): Promise<void> {
  return orInvalidInput(makePrivateDirectory(dirname(file)), fileErrorMessage(file, 'written'));
}

function fileErrorMessage(file: string, what: 'read' | 'written'): (why: string) => string {
  return (why) => `${file}: cannot be ${what}: ${why}. Choose another file with --state.`;
}

/** Replaces a file atomically. The new content is on disk when the promise resolves. */
export async function replaceFile(file: string, text: string): Promise<void> {
  const next = `${file}.new`;
  await writeFile(next, text, { mode: 0o600, flush: true });
  await rename(next, file);
  const folder = await open(dirname(file), 'r');
  try {
    await folder.sync();
  } finally {
    await folder.close();
  }
}
