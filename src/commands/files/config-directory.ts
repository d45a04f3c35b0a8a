import { existsSync } from 'node:fs';
import { isAbsolute, join } from 'node:path';
import type { Environment } from '../../lib/environment.ts';
import { variableText } from '../option-table.ts';
import { expandHome } from './home-path.ts';

/** The name of the file that `cslb init` writes by default. */
export const CONFIG_FILE_NAME = 'config.yaml';
const PACKAGE_CONFIG_FILE = '/etc/cslb/cslb.yaml';

/** Returns the path of a file in the user's configuration directory, or undefined if there is none. */
export function userFile(
  { XDG_CONFIG_HOME: config = '', HOME }: Environment,
  name: string,
): string | undefined {
  if (isAbsolute(config)) return join(config, 'cslb', name);
  return HOME ? join(HOME, '.config', 'cslb', name) : undefined;
}

/** Returns the configuration file that the variable `CSLB_CONFIG_FILE` names. */
export function configFileOf(env: Environment): string | undefined {
  const file = variableText(env, 'CSLB_CONFIG_FILE');
  return file ? expandHome(file, env) : undefined;
}

/**
 * Returns the configuration file of `cslb init`, or else that of the Debian package, if either exists. A process
 * without a home directory, such as a service, has to name its file.
 */
export function findConfigFile(env: Environment): string | undefined {
  const own = userFile(env, CONFIG_FILE_NAME);
  return own === undefined ? undefined : [own, PACKAGE_CONFIG_FILE].find(existsSync);
}
