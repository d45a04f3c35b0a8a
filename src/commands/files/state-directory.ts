import { existsSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { homedir } from 'node:os';
import { dirname, isAbsolute, join } from 'node:path';
import type { Environment } from '../../lib/environment.ts';
import { usageError } from '../../lib/errors.ts';
import { fieldsOf } from '../../lib/fields.ts';
import { readLimitedFile, SMALL_FILE } from '../../lib/limited-file.ts';

/**
 * Returns the directory in which `cslb` keeps state between runs
 * (https://specifications.freedesktop.org/basedir-spec).
 * @param home Returns the user's home directory. It throws if there is none, as in some containers.
 * @throws OperatorError `Usage`
 */
export function stateDirectory(env: Environment, home = homedir): string {
  const { XDG_STATE_HOME: state = '', HOME } = env;
  if (isAbsolute(state)) return join(state, 'cslb');
  try {
    return join(HOME || home(), '.local', 'state', 'cslb');
  } catch (error) {
    const message = 'This user has no home directory: set XDG_STATE_HOME to a writable directory.';
    throw usageError(message, error);
  }
}

/**
 * Creates a directory and its parents, accessible only to this user. Node's `recursive` option is avoided
 * because it hangs if the directory cannot be created, for example in a deleted working directory.
 */
export async function makePrivateDirectory(folder: string): Promise<void> {
  if (existsSync(folder)) return;
  await makePrivateDirectory(dirname(folder));
  try {
    await mkdir(folder, { mode: 0o700 });
  } catch (error) {
    // A concurrent run may have created the directory.
    if (!existsSync(folder)) throw error;
  }
}

/** Reads a text file, or returns undefined if it does not exist. */
export async function readIfPresent(file: string, limit = SMALL_FILE): Promise<string | undefined> {
  try {
    return await readLimitedFile(file, limit);
  } catch (error) {
    if (fieldsOf(error).code === 'ENOENT') return undefined;
    throw error;
  }
}
