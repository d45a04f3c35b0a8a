import { usageError } from '../../lib/errors.ts';
import { pveumCommand } from '../../proxmox/access/account.ts';
import { NO_TOKEN_POLICY } from '../../proxmox/access/token-expiry.ts';
import { commandLine } from '../../proxmox/pvesh/node-shell.ts';
import type { CommandIo } from '../command.ts';
import { backendOf } from '../connection/connection-options.ts';
import { planAccount } from './account-plan.ts';
import type { InitOptions } from './init-options.ts';
import { report } from './progress.ts';

/**
 * Prints the set-up commands as a shell script. The script assumes that the Proxmox user and roles do not
 * exist yet.
 * @param program `cslb` or `kubectl cslb`
 * @param flags The options that select where the token is stored. The script's final `init` command repeats
 *   them.
 */
export function printDryRun(
  options: InitOptions,
  io: CommandIo,
  program: string,
  flags: readonly string[],
): void {
  if (options.replacesToken)
    throw usageError(
      '--dry-run cannot read the token to replace: omit it, because init asks before it changes anything.',
    );
  if (options.login['token-id'] !== undefined) {
    const warning =
      "these commands apply only if --token-id is an admin's token; any other token is stored as it is";
    report(io, 'warning', warning);
  }
  const accounts = { roles: [], users: [], acl: [], proxmoxTime: io.clock.now() };
  const facts = { stored: undefined, comment: `For ${program}`, policy: NO_TOKEN_POLICY };
  const { changes, tokenId } = planAccount(accounts, options, facts);
  const { login, endpoints } = options;
  const isHttps = backendOf(login) === 'https';
  const repeated = Object.entries({
    '--proxmox-port': isHttps && login['proxmox-port'],
    '--ca-file': login['ca-file'],
    '--fingerprint': login.fingerprint?.join(','),
    '--endpoint': endpoints?.join(','),
    '--strategy': options.strategy,
  }).flatMap(([flag, value]) => (value ? [flag, value] : []));
  const lines = [
    '# Run these commands as root on any node. `token add` prints the secret once.',
    ...changes.map(pveumCommand),
    '# Then store the token:',
    `# ${program} ${commandLine('init', options.host, '--token-id', tokenId, ...repeated, ...flags)}`,
  ];
  io.stdout.write(`${lines.join('\n')}\n`);
}
