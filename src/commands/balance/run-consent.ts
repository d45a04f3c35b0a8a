import { invalidInput, usageError } from '../../lib/errors.ts';
import { shellQuote } from '../../lib/text/shell-quote.ts';
import type { CommandIo } from '../command.ts';
import { findConfigFile } from '../files/config-directory.ts';
import type { PolicyFile } from '../files/policy-file.ts';
import type { BalanceOptions, BalanceProgram } from './balance-options.ts';

/**
 * Keeps a run from migrating guests that nobody has asked it to migrate
 * (docs/development/decisions/balance-without-kubernetes.md#finding-the-set-up).
 */

/**
 * Stops `cslb balance` if it has no cluster. `pve-cslb` goes on with localhost, and points to a set-up that it ignores.
 * @throws OperatorError `Usage`
 */
export function requireCluster({ origin }: BalanceOptions, program: BalanceProgram, io: CommandIo): void {
  if (origin !== 'Missing') return;
  if (program === 'cslb')
    throw usageError(
      'balance needs a cluster: run `cslb init HOST` once, or give --config-file FILE or --proxmox-node HOST.',
    );
  const file = findConfigFile(io.env);
  if (file === undefined) return;
  io.stderr.write(
    'cslb: This does not read your set-up, and connects to localhost as root@pam.\n' +
      `To use your set-up, ${io.canPrompt ? 'press Ctrl-C and ' : ''}add --config-file ${shellQuote(file)}\n`,
  );
}

/**
 * Whether a run asks before it migrates. A set-up that was found asks, even if its policy is automatic.
 * @throws OperatorError `InvalidInput` if the set-up was found, and there is no terminal
 */
export function asksFirst(options: BalanceOptions, policy: PolicyFile | undefined, io: CommandIo): boolean {
  const foundFile = options.origin === 'Found' ? options.configFile : undefined;
  if (foundFile === undefined) return policy?.object.spec.mode === 'Approve';
  if (io.canPrompt) return true;
  throw invalidInput(
    `Nothing was migrated, because asking for your approval needs a terminal. Without one, pass \`--config-file ${shellQuote(foundFile)}\`, or add --dry-run.`,
  );
}
