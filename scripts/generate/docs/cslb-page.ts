import { readFileSync } from 'node:fs';
import { COMMANDS } from '../../../src/commands/commands.ts';
import { CONNECTION_OPTIONS } from '../../../src/commands/connection/connection-options.ts';
import { SET_UP_OPTION } from '../../../src/commands/files/set-up.ts';
import { INIT_OPTIONS } from '../../../src/commands/init/init-options.ts';
import { KUBECTL_COMMANDS } from '../../../src/commands/kubectl/kubectl-commands.ts';
import { SHARED_OPTIONS } from '../../../src/commands/kubectl/shared/policy-command.ts';
import { type OptionTable, usageOf, variableOf } from '../../../src/commands/option-table.ts';
import type { GeneratedFile } from '../generated-file.ts';
import { code, table } from './table.ts';

const PATH = 'docs/reference/cslb.md';
const CONNECTION = 'connection';

/**
 * Fills in the option tables of the `cslb` reference. For example, the options of `cslb plan` go between
 * `<!-- options: plan -->` and `<!-- end -->`. Connection options have their own table, and all `kubectl
 * cslb` commands share the table `kubectl`.
 */
export async function generateCslbPage(root: URL): Promise<GeneratedFile> {
  const tables = new Map([
    [CONNECTION, connectionTable()],
    ['kubectl', await kubectlTable()],
  ]);
  for (const { name, load } of COMMANDS) {
    const { options } = await load();
    if (options) tables.set(name, commandTable(options));
  }
  const text = readFileSync(new URL(PATH, root), 'utf8').replace(
    /(<!-- options: (\w+) -->\n).*?(<!-- end -->)/gs,
    (_, begin: string, name: string, end: string) => {
      const content = tables.get(name);
      if (content === undefined) throw new Error(`${PATH}: there are no options of '${name}'`);
      return `${begin}\n${content}\n\n${end}`;
    },
  );
  return { path: PATH, text };
}

function connectionTable(): string {
  const rows = Object.entries<OptionTable[string]>(CONNECTION_OPTIONS).map(([name, option]) => [
    code(usageOf(name, option)),
    code(variableOf(name)),
    option.help,
  ]);
  return table(['Option', 'Variable', 'Meaning'], rows);
}

function commandTable(options: OptionTable): string {
  return table(
    ['Option', 'Meaning'],
    Object.entries(without(options, CONNECTION_OPTIONS))
      // The section on connecting explains this option once for all commands that only read.
      .filter(([, option]) => option !== SET_UP_OPTION['config-file'])
      .map(([name, option]) => [code(usageOf(name, option)), option.help]),
  );
}

async function kubectlTable(): Promise<string> {
  const own = await Promise.all(
    KUBECTL_COMMANDS.map(async ({ name, load }) => {
      const { options = {} } = await load();
      return optionRows(
        code(name),
        without(options, { ...SHARED_OPTIONS, ...CONNECTION_OPTIONS, ...(name === 'init' && INIT_OPTIONS) }),
      );
    }),
  );
  const { output, 'all-namespaces': allNamespaces, ...access } = SHARED_OPTIONS;
  const shared = [
    ...optionRows('all but `init`, `ui`', { output }),
    ...optionRows('all but `init`', { 'all-namespaces': allNamespaces }),
    ...optionRows('all', access),
  ];
  return table(['Command', 'Option', 'Meaning'], [...own.flat(), ...shared]);
}

function optionRows(command: string, options: OptionTable): string[][] {
  return Object.entries(options).map(([name, option]) => [command, code(usageOf(name, option)), option.help]);
}

function without(options: OptionTable, others: OptionTable): OptionTable {
  return Object.fromEntries(Object.entries(options).filter(([name]) => !Object.hasOwn(others, name)));
}
