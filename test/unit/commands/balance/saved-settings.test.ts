import { expect } from 'chai';
import { readBalanceOptions } from '../../../../src/commands/balance/balance-options.ts';
import { recordedIo } from '../../../support/commands/command-io.ts';

async function read(env: Readonly<Record<string, string>>, stdin = 'max_migrations: 3\n') {
  const io = recordedIo({ env: { CSLB_CONFIG_FILE: '-', ...env }, stdin });
  const { places, connection } = await readBalanceOptions([], io);
  return { ...places, connection, stderr: io.written.stderr };
}

describe('the variables of cslb balance', () => {
  for (const [name, intended] of Object.entries({
    CSLB_EXCLUDE_VMS: 'CSLB_EXCLUDE_VMID',
    CSLB_EXCLUDED_VMIDS: 'CSLB_EXCLUDE_VMIDS',
    CLSB_EXCLUDE_NODES: 'CSLB_EXCLUDE_NODES',
    CSLB_NODES_EXCLUDED: 'CSLB_EXCLUDE_NODE',
    CSLB_DRYRUN: 'CSLB_DRY_RUN',
    cslb_dry_run: 'CSLB_DRY_RUN',
    CSLB_TOLLERENCE: 'CSLB_TOLERANCE',
    CSLB_PROXMOX_PASSWORD: 'CSLB_PROXMOX_PASS',
  })) {
    it(`warn of ${name} without its value, and suggest ${intended}`, async () => {
      expect((await read({ [name]: 'sesame' })).stderr).to.equal(
        `cslb: warning: ${name} is unknown and has no effect: did you mean ${intended}?\n`,
      );
    });
  }

  it('cause no warning if they are known, empty, or belong to a hook, a script or a Service', async () => {
    const names = [
      'CLSB_MAX_MIGRATIONS',
      'CSLB_NODE',
      'CSLB_NODE_ADDRESS',
      'CSLB_PACKAGE',
      'CSLB_PORT',
      'DRY_RUN',
    ];
    const env = Object.fromEntries(names.map((name) => [name, '1']));
    expect((await read({ ...env, CSLB_DRYRUN: '' })).stderr).to.equal('');
  });

  it('may have Windows line ends', async () => {
    const { file, environment, connection } = await read({
      CSLB_CONFIG_FILE: '-\r',
      CSLB_DRY_RUN: 'true\r',
      CSLB_MAX_MIGRATIONS: '"2"\r',
      CSLB_STRATEGY: '\r',
      CSLB_PROXMOX_PASS: ' "sesame" \r',
    });
    expect(file).to.deep.equal({ 'max-migrations': '3' });
    expect(environment).to.deep.equal({ 'dry-run': true, 'max-migrations': '2' });
    expect(connection['proxmox-pass']).to.equal(' "sesame" ');
  });
});

describe('the configuration file of cslb balance', () => {
  for (const line of [
    'exclude_vmids: null',
    'exclude_vmids: ~',
    'exclude_nodes: null',
    'exclude_nodes: [NULL]',
    'policy: ~',
    'proxmox_pass:',
    '---',
    '--- # end',
  ]) {
    it(`gets no setting from the last line \`${line}\``, async () => {
      expect((await read({}, `dry_run: true\n${line}\n`)).file).to.deep.equal({ 'dry-run': true });
    });
  }

  it('keeps a quoted null as a name, and an unquoted null as a password', async () => {
    const { file } = await read({}, "exclude_nodes: 'null'\nproxmox_pass: Null\n");
    expect(file).to.deep.equal({ 'exclude-node': ['null'], 'proxmox-pass': 'Null' });
  });
});
