// @extended: It is slow.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { API_VERSION } from '../../../src/api/resource.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';

interface Snapshot {
  responses: Record<string, unknown>;
  errors: Record<string, unknown>;
}

const EXAMPLE = readFileSync(new URL('../../../examples/snapshot.json', import.meta.url), 'utf8');
const WITHOUT_QUORUM = EXAMPLE.replace(/"quorate": ?1/, '"quorate":0');

function changed(change: (snapshot: Snapshot) => void): string {
  const snapshot: Snapshot = JSON.parse(EXAMPLE);
  change(snapshot);
  return JSON.stringify(snapshot);
}

function failing(paths: RegExp): string {
  return changed(({ responses, errors }) => {
    for (const path of Object.keys(responses).filter((each) => paths.test(each))) {
      delete responses[path];
      errors[path] = { code: 'ServerError', status: 500, message: 'timeout', text: 'timeout', fields: {} };
    }
  });
}

const manifest = (kind: string, spec: object = {}) =>
  JSON.stringify({
    apiVersion: API_VERSION,
    kind,
    metadata: { name: 'lab' },
    spec: { clusterRef: { name: 'lab' }, ...spec },
  });

describe('a preview that cannot show everything', () => {
  let folder = '';
  const file = (name: string) => join(folder, `${name}.yaml`);
  const run = (command: string, stdin: string, policy: string, ...args: string[]) =>
    runCslb([command, '--snapshot', '-', '--policy', file(policy), ...args], { stdin });
  const compare = (stdin: string, policy: string, ...args: string[]) =>
    run('plan', stdin, policy, '--compare', file('default'), ...args);

  before(() => {
    folder = mkdtempSync(join(tmpdir(), 'cslb-doubts-'));
    const reboot = manifest('NodeMaintenance', { nodes: ['*'], action: 'Reboot' });
    writeFileSync(file('default'), manifest('BalancePolicy'));
    writeFileSync(file('automatic'), manifest('BalancePolicy', { mode: 'Automatic' }));
    writeFileSync(file('reboot'), `${manifest('BalancePolicy')}\n---\n${reboot}`);
  });
  after(() => rmSync(folder, { recursive: true }));

  it('differs from that of a healthy cluster, which passes --strict', async () => {
    const { code, stdout } = await compare(EXAMPLE, 'default', '--strict');
    expect(code).to.equal(0);
    expect(stdout).to.include('No difference').and.include('Yes.');
  });

  for (const [situation, snapshot, warning] of [
    ['without quorum', WITHOUT_QUORUM, 'has no quorum'],
    [
      'with an unreadable node',
      failing(/^\/nodes\/pve1\/status/),
      'Node pve1 is left out of the plan: its status could not be read',
    ],
    ['with unreadable guests', failing(/\/qemu\/\d+\/config/), 'guests could not be read'],
    [
      'with hidden guests',
      changed(({ responses }) => {
        responses['/access/permissions'] = { '/': { 'Sys.Audit': 1 } };
      }),
      'may not see every guest',
    ],
  ] as const) {
    it(`fails only --strict ${situation}, and says neither "no difference" nor yes`, async () => {
      for (const output of ['table', 'markdown']) {
        const { code, stdout } = await compare(snapshot, 'default', '--strict', '-o', output);
        expect(code).to.equal(4);
        expect(stdout).to.include(warning).and.include('The effect of this change is not known');
        expect(stdout).to.not.match(/No difference|Yes\./);
      }
      expect((await compare(snapshot, 'default')).code).to.equal(0);
    });
  }

  it('fails --strict without quorum and without --compare', async () => {
    expect((await run('plan', WITHOUT_QUORUM, 'default', '--strict', '-o', 'json')).code).to.equal(4);
  });

  it('says that the changes that it lists may not be all', async () => {
    const { stdout } = await compare(WITHOUT_QUORUM, 'automatic');
    expect(stdout).to.include('Changes, as far as known: DryRun becomes Automatic.');
  });

  it('does not sum up a new reboot as no difference', async () => {
    const { code, stdout } = await compare(EXAMPLE, 'reboot', '--strict', '-o', 'markdown');
    expect(code).to.equal(0);
    expect(stdout).to.include('### The effect of this change is not known');
  });

  it('notes on stderr that `cslb check` ignores a NodeMaintenance', async () => {
    const plain = await run('check', EXAMPLE, 'default');
    const stderr = 'NodeMaintenances in --policy are ignored here: `cslb plan --policy` shows them.\n';
    expect(plain.stderr).to.equal('');
    expect(await run('check', EXAMPLE, 'reboot')).to.deep.equal({ ...plain, stderr });
  });
});
