import { expect } from 'chai';
import { BALANCE_OPTIONS, readBalanceOptions } from '../../../../src/commands/balance/balance-options.ts';
import { CONNECTION_OPTIONS } from '../../../../src/commands/connection/connection-options.ts';
import { mergeOptions, type Option } from '../../../../src/commands/option-table.ts';
import { recordedIo } from '../../../support/commands/command-io.ts';

const LISTS = {
  'exclude-node': ['pve1', 'pve2'],
  'exclude-vmid': ['100', '101'],
  'exclude-type': ['qemu', 'lxc'],
  'include-node': ['pve1', 'pve2'],
  'include-vmid': ['100', '101'],
  'include-type': ['qemu', 'lxc'],
  'ignore-tie': BALANCE_OPTIONS['ignore-tie'].choices.slice(0, 2),
};

/** Returns the options that are in force. The configuration file is the standard input. */
async function read({ args = [] as string[], env = {}, file = '' }) {
  const io = recordedIo({ env, stdin: file });
  const { connection, sources } = await readBalanceOptions(file ? ['-c', '-'] : args, io);
  // `configured` says where the options came from, for the advice on a failed connection.
  const { configured: _, ...connectionOptions } = connection;
  return { ...connectionOptions, ...mergeOptions(BALANCE_OPTIONS, ...sources) };
}

function spellingsOf(name: string) {
  const key = name.replaceAll('-', '_');
  return { key, variable: `CSLB_${key.toUpperCase()}` };
}

describe('the keys and variables of cslb balance', () => {
  for (const [name, option] of Object.entries<Option>({ ...BALANCE_OPTIONS, ...CONNECTION_OPTIONS })) {
    const { key, variable } = spellingsOf(name);
    it(`include ${key} and ${variable}, which act like --${name}`, async () => {
      const value = option.value && (option.choices?.[0] ?? (option.value === 'FRACTION' ? '0.3' : '100'));
      const byFlag = await read({ args: [value ? `--${name}=${value}` : `--${name}`] });
      expect(byFlag).to.not.deep.equal(await read({}));
      expect(await read({ env: { [variable]: value ?? 'true' } })).to.deep.equal(byFlag);
      expect(await read({ file: `${key}: ${value ?? 'true'}` })).to.deep.equal(byFlag);
    });
  }

  for (const [name, [first, second]] of Object.entries(LISTS)) {
    const { key, variable } = spellingsOf(name);
    it(`add up the lists of ${key} and ${key}s`, async () => {
      const both = { [name]: [first, second] };
      expect(await read({ env: { [variable]: first, [`${variable}S`]: second } })).to.deep.include(both);
      expect(await read({ file: `${key}: ${first}\n${key}s: [${second}]` })).to.deep.include(both);
    });
  }

  it('leave out an unrelated variable, such as CSLB_NODE', async () => {
    expect(await read({ env: { CSLB_NODE: 'pve1' } })).to.deep.equal(await read({}));
  });
});
