import type { Environment } from '../../lib/environment.ts';
import { configFileOf } from '../files/config-directory.ts';

const CONFIG_FILE = '/etc/pve-cslb.yml';

/**
 * Translates pve-cslb's arguments into those of `cslb`. If no configuration file is specified, the default
 * file of pve-cslb 1.5.0 is used, so that the exclusions in that file still apply.
 */
export function pveCslbArguments(
  args: readonly string[],
  env: Environment,
  exists: (file: string) => boolean,
): readonly string[] {
  if (args[0] === '--version') return args;
  const skipsDefaultFile = configFileOf(env) !== undefined || !exists(CONFIG_FILE);
  return ['balance', ...(skipsDefaultFile ? [] : ['--config-file', CONFIG_FILE]), ...args];
}
