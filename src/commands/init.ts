import { resolve } from 'node:path';
import { invalidInput, isOperatorError } from '../lib/errors.ts';
import { commandLine } from '../proxmox/pvesh/node-shell.ts';
import type { Command, CommandIo } from './command.ts';
import { CONFIG_FILE_NAME } from './files/config-directory.ts';
import { openConfigFile } from './init/config-destination.ts';
import type { ClusterAccess } from './init/destination.ts';
import { printDryRun } from './init/dry-run.ts';
import { INIT_OPTIONS, LOGIN_HELP, LOGIN_OPTIONS, readInitOptions } from './init/init-options.ts';
import { defaultFile } from './init/private-file.ts';
import { printSection } from './init/progress.ts';
import { runInit } from './init/run-init.ts';
import { describeOptions, parseOptions } from './option-table.ts';
import { plan } from './plan.ts';

const OPTIONS = {
  ...INIT_OPTIONS,
  'config-file': { value: 'FILE', short: 'c', help: 'the file to write; default ~/.config/cslb/config.yaml' },
} as const;

export const init: Command = {
  help: `Usage: cslb init HOST [OPTIONS]

Sets up \`cslb balance\` for a Proxmox VE cluster, and prints the first plan. It creates a least-privilege role, user and
token, and a private configuration file. It asks before it changes anything, and is safe to run again. For the
operator, use \`kubectl cslb init\`.

Options:
${describeOptions(OPTIONS)}

${LOGIN_HELP}
${describeOptions(LOGIN_OPTIONS)}

Examples:
  cslb init pve1.example
  cslb init --proxmox-backend local --yes
  cslb init pve1.example --dry-run
`,
  options: { ...OPTIONS, ...LOGIN_OPTIONS },
  async run(args, io) {
    const { values, positionals } = parseOptions(
      args,
      { ...OPTIONS, ...LOGIN_OPTIONS },
      { allowPositionals: true },
    );
    const options = readInitOptions(values, positionals, io);
    const given = values['config-file'] || io.env.CSLB_CONFIG_FILE;
    if (values['dry-run']) {
      printDryRun(options, io, 'cslb', given ? ['--config-file', given] : []);
      return 0;
    }
    const file = resolve(given || defaultFile(io.env, CONFIG_FILE_NAME, '--config-file'));
    await runInit(options, io, async (cluster) => {
      const { isDryRun, ...destination } = await openConfigFile(file, cluster);
      return { ...destination, finish: (access) => showFirstPlan({ file, isDryRun }, access, io) };
    });
    return 0;
  },
};

/**
 * Runs `cslb plan` with the new configuration file. `CSLB_` environment variables are ignored,
 * because they may hold the admin's credentials, which would override the token in the file.
 */
async function showFirstPlan(
  { file, isDryRun }: { readonly file: string; readonly isDryRun: boolean },
  { endpoints }: ClusterAccess,
  io: CommandIo,
): Promise<void> {
  const env = Object.fromEntries(Object.entries(io.env).filter(([name]) => !name.startsWith('CSLB_')));
  const command = commandLine('cslb', 'balance', '--config-file', file);
  io.stderr.write('\n');
  await plan.run(['--config-file', file], { ...io, env }).catch((error: unknown) => {
    if (!isOperatorError(error, 'Unreachable')) throw error;
    throw invalidInput(
      `This machine cannot reach ${endpoints.join(', ')}: run the command again with an --endpoint that it can reach.`,
      error,
    );
  });
  const next = isDryRun ? 'Next, remove `dry_run` from the file and run:' : 'To migrate guests, run:';
  printSection(io, `Nothing was migrated. ${next}`, [command]);
}
