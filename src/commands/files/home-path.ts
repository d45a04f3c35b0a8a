import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Environment } from '../../lib/environment.ts';

/**
 * Replaces a leading `~/` with the home directory, because no shell has done that for a path in a file, in a service's
 * variable, or after `--policy=`. A path that exists as it is written stays, because a state file may have been
 * created there. So does `~` alone, which is YAML's word for no value.
 */
export function expandHome(path: string, { HOME }: Environment): string {
  if (!HOME || !path.startsWith('~/') || existsSync(path)) return path;
  return join(HOME, path.slice(1));
}
