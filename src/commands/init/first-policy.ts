import { existsSync } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';
import { API_VERSION } from '../../api/resource.ts';
import { readOptionalFile } from './private-file.ts';

/** The policy that `cslb init` writes beside a new configuration file. Without a policy, `cslb balance` keeps no room. */

const HEADER =
  '# The policy of cslb init. Settings in the configuration file, such as strategy, override it.\n';

export function firstPolicyText(strategy: string): string {
  return `${HEADER}apiVersion: ${API_VERSION}
kind: BalancePolicy
metadata: {name: cslb}
spec:
  clusterRef: {name: cslb}
  strategy: ${strategy}
  # Nothing migrates while the configuration file has dry_run. Approve asks before each plan.
  mode: Automatic
`;
}

/**
 * Returns an absolute path at which `text` replaces nothing else. A file that is already there may belong to another
 * cluster, so it is neither changed nor used unless it has that very text.
 */
export async function freePolicyPath(configFile: string, text: string): Promise<string> {
  const name = basename(configFile);
  const stem = resolve(dirname(configFile), name === 'config.yaml' ? 'policy' : `${name}.policy`);
  for (let number = 1; ; number += 1) {
    const path = number === 1 ? `${stem}.yaml` : `${stem}-${number}.yaml`;
    if (!existsSync(path) || (await readOptionalFile(path)) === text) return path;
  }
}

/** Whether init has written a policy file, so that the file goes with the set-up. */
export async function isOwnPolicy(file: string): Promise<boolean> {
  return (await readOptionalFile(file))?.startsWith(HEADER) === true;
}
