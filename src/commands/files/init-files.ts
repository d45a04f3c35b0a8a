import { lstat } from 'node:fs/promises';
import { basename, dirname, isAbsolute, resolve } from 'node:path';
import { API_VERSION } from '../../api/resource.ts';
import { readIfPresent } from './state-directory.ts';

/**
 * The names and headers of the files that `cslb init` writes. Later releases must still recognise them. A new
 * configuration file gets a policy, because most settings exist only there.
 */

/** Starts the comment that marks a file of init. The cluster's identity follows. */
export const INIT_HEADER = '# Created by cslb init for ';

const POLICY_HEADER =
  '# The policy of cslb init. Settings in the configuration file, such as strategy, override it.\n';
const POLICY_NAME = /(^|\.)policy(-\d+)?\.yaml$/;

const MODE_LINES = `  # Approve: cslb balance asks before it migrates. Automatic migrates unasked. DryRun only shows the plan.
  mode: Approve`;
/** Stored policies of init may have these lines instead. */
const STORED_MODE_LINES = [
  `  # Approve: cslb balance asks before it migrates. A scheduled run needs Automatic. DryRun only shows the plan.
  mode: Approve`,
  `  # Nothing migrates while the configuration file has dry_run. Approve asks before each plan.
  mode: Automatic`,
];

export function firstPolicyText(strategy: string, modeLines = MODE_LINES): string {
  return `${POLICY_HEADER}apiVersion: ${API_VERSION}
kind: BalancePolicy
metadata: {name: cslb}
spec:
  clusterRef: {name: cslb}
  strategy: ${strategy}
${modeLines}
`;
}

/**
 * Returns an absolute path at which `text` replaces nothing else. A file that is already there may belong to another
 * cluster, so it is neither changed nor used unless it has that very text. A link is the user's, even without a target.
 */
export async function freePolicyPath(configFile: string, text: string): Promise<string> {
  const name = basename(configFile);
  const stem = resolve(dirname(configFile), name === 'config.yaml' ? 'policy' : `${name}.policy`);
  for (let number = 1; ; number += 1) {
    const path = number === 1 ? `${stem}.yaml` : `${stem}-${number}.yaml`;
    const entry = await lstat(path).catch(() => undefined);
    if (!entry || (entry.isFile() && (await textIfReadable(path)) === text)) return path;
  }
}

/** Whether `freePolicyPath` may have returned this path, for a configuration file in any place. */
export function hasInitPolicyName(path: string): boolean {
  return isAbsolute(path) && POLICY_NAME.test(basename(path));
}

/** What a policy file holds: init's policy as it was written, an edit of it, another text, or nothing that can be read. */
export type PolicyContent = 'Untouched' | 'Edited' | 'Other' | 'Unreadable';

export async function policyContent(file: string): Promise<PolicyContent> {
  const text = await textIfReadable(file);
  if (text === undefined) return 'Unreadable';
  if (!text.startsWith(POLICY_HEADER.trimEnd())) return 'Other';
  const writtenTexts = ['Cslb', 'Optimize'].flatMap((strategy) =>
    [MODE_LINES, ...STORED_MODE_LINES].map((modeLines) => firstPolicyText(strategy, modeLines)),
  );
  return writtenTexts.includes(text) ? 'Untouched' : 'Edited';
}

function textIfReadable(file: string): Promise<string | undefined> {
  return readIfPresent(file).catch(() => undefined);
}
