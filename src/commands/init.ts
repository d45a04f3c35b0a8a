import { resolve } from 'node:path';
import type { Command } from './command.ts';
import { CONFIG_FILE_NAME, configFileOf } from './files/config-directory.ts';
import { openConfigFile } from './init/config-destination.ts';
import { printDryRun } from './init/dry-run.ts';
import { INIT_OPTIONS, LOGIN_HELP, LOGIN_OPTIONS, readInitOptions } from './init/init-options.ts';
import { defaultFile } from './init/private-file.ts';
import { runInit } from './init/run-init.ts';
import { parseOptions } from './option-table.ts';

const OPTIONS = {
  ...INIT_OPTIONS,
  'config-file': { value: 'FILE', short: 'c', help: 'the file to write; default ~/.config/cslb/config.yaml' },
} as const;

const ALL_OPTIONS = { ...OPTIONS, ...LOGIN_OPTIONS };

export const init: Command = {
  help: {
    usage: ['cslb init HOST [OPTIONS]'],
    body: [
      'Sets up `cslb balance` for a Proxmox VE cluster, and prints the first plan. It creates a ' +
        'least-privilege role, user and token, and a private configuration file. It asks before it ' +
        'changes anything, and is safe to run again. For the operator, use `kubectl cslb init`.',
      { title: 'Options', options: OPTIONS },
      LOGIN_HELP,
      { title: 'The login', options: LOGIN_OPTIONS },
    ],
    examples: [
      'cslb init pve1.example',
      'cslb init --proxmox-backend local --yes',
      'cslb init pve1.example --dry-run',
    ],
  },
  options: ALL_OPTIONS,
  async run(args, io) {
    const { values, positionals } = parseOptions(args, ALL_OPTIONS, { allowPositionals: true });
    const options = readInitOptions(values, positionals, io);
    const given = values['config-file'] || configFileOf(io.env);
    if (values['dry-run']) {
      printDryRun(options, io, 'cslb', given ? ['--config-file', given] : []);
      return 0;
    }
    const file = resolve(given || defaultFile(io.env, CONFIG_FILE_NAME, '--config-file'));
    await runInit(options, io, (cluster) => openConfigFile(file, cluster, io, options.strategy));
    return 0;
  },
};
