import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { BALANCE_OPTIONS, readBalanceOptions } from '../../../src/commands/balance/balance-options.ts';
import { balancePolicy } from '../../../src/commands/balance/balance-spec.ts';
import { keysOf } from '../../../src/commands/balance/config-file.ts';
import { CONNECTION_OPTIONS } from '../../../src/commands/connection/connection-options.ts';
import { type Option, variablesOf } from '../../../src/commands/option-table.ts';
import { recordedIo } from '../../support/commands/command-io.ts';

/** A non-default value of each option that changes one field of the spec. */
const VALUES: Readonly<Record<Exclude<keyof typeof BALANCE_OPTIONS, 'policy' | 'shared-state'>, string>> = {
  'dry-run': '',
  'max-migrations': '3',
  tolerance: '0.1',
  'percent-cpu': '0.3',
  'percent-mem': '0.3',
  'exclude-node': 'pve1',
  'exclude-vmid': '100',
  'exclude-type': 'qemu',
  'include-node': 'pve9',
  'include-vmid': '900',
  'include-type': 'lxc',
  strategy: 'optimize',
  'ignore-tie': 'snippet',
  containers: 'restart',
  'proxlb-tags': '',
};
/** Exclusions for the include options to override. */
const EXCLUDED = { CSLB_EXCLUDE_NODES: 'pve9', CSLB_EXCLUDE_VMIDS: '900', CSLB_EXCLUDE_TYPES: 'lxc' };
/** The connection options that pve-cslb has. */
const CONNECTION = [
  'proxmox-backend',
  'proxmox-node',
  'proxmox-port',
  'proxmox-user',
  'proxmox-pass',
  'proxmox-ssh-key-file',
  'insecure',
] as const;

async function specWith(args: readonly string[]): Promise<object> {
  return balancePolicy(await readBalanceOptions(args, recordedIo({ env: EXCLUDED })), undefined).spec;
}

/** The paths of what differs; lists and weights are one value. */
function changes(before: object, after: object, path = 'spec'): readonly string[] {
  return Object.entries(after).flatMap(([name, value]) => {
    const old: unknown = Reflect.get(before, name);
    if (JSON.stringify(old) === JSON.stringify(value)) return [];
    const isPart = typeof value === 'object' && !Array.isArray(value) && name !== 'weights';
    return isPart ? changes(old as object, value, `${path}.${name}`) : [`${path}.${name}`];
  });
}

function listOf(names: readonly string[]): string {
  return names.map((name) => `\`${name}\``).join(', ');
}

describe('docs/guides/coming-from-pve-cslb.md', () => {
  const page = readFileSync(new URL('../../../docs/guides/coming-from-pve-cslb.md', import.meta.url), 'utf8');
  const rows = [...page.matchAll(/^\| `--([\w-]+)`(.*?)\| (.*?) \| (.*?) \| (.*?) \|$/gm)];

  it('has each option with its key, its variables and the field that it changes', async () => {
    const before = await specWith([]);
    for (const [name, value] of Object.entries(VALUES)) {
      const option: Option = BALANCE_OPTIONS[name as keyof typeof VALUES];
      const [, , short = '', key, variables, field = ''] = rows.find((row) => row[1] === name) ?? [];
      const after = await specWith([`--${name}`, ...(value === '' ? [] : [value])]);

      expect(short.includes('`-'), `short form of ${name}`).to.equal(option.short !== undefined);
      expect(key, name).to.equal(listOf(keysOf(name, option)));
      expect(variables, name).to.equal(listOf(variablesOf(name, option)));
      expect(changes(before, after), name).to.deep.equal([/^`([\w.]+)`/.exec(field)?.[1]]);
    }
  });

  it('has lines for /etc/cron.d that find the program, as cron reads them', () => {
    const files = [...page.matchAll(/^```\n((?:[A-Z]+=.*\n)*)((?:\*.*\n)+)```$/gm)];
    expect(files).to.have.lengthOf(2);
    for (const [, variables = '', lines = ''] of files) {
      // cron sets no other variables, a percent sign would end the command, and the program is not in
      // /usr/bin.
      expect(variables).to.match(/^PATH=\/usr\/local\/bin:\/usr\/bin:\/bin\n$/);
      expect(lines).to.match(/^\*\/15 \* \* \* \* root pve-cslb [^%\n]+\n$/);
    }
  });

  it('has the options of the connection, and no others', () => {
    const table = { ...CONNECTION_OPTIONS, ...BALANCE_OPTIONS };
    for (const name of CONNECTION) {
      const row = rows.find((each) => each[1] === name);
      const { aliases = [] }: Option = table[name];
      expect(row?.[2]?.trim(), name).to.equal(aliases.map((alias) => `, \`--${alias}\``).join(''));
      expect(row?.[3], name).to.equal(listOf(keysOf(name, table[name])));
      expect(row?.[4], name).to.equal(listOf(variablesOf(name, table[name])));
    }
    expect(rows.map(([, name]) => name)).to.have.members([...Object.keys(VALUES), ...CONNECTION]);
  });
});
