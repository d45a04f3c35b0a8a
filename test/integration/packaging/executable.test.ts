// @extended: It builds or installs something first.

import { cpSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import project from '../../../package.json' with { type: 'json' };
import { expectedMoves, policyOf, vectorNamed } from '../../support/balancing/cslb-vectors.ts';
import { builtExecutable } from '../../support/commands/built-executable.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCommand } from '../../support/processes/run-command.ts';

const SKEWED = vectorNamed('skew-1001');

describe('the single executable file, without Node on the PATH', () => {
  const labs = liveLabs();
  let folder: string;
  let executable: string;

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'cslb-executable-'));
    executable = join(folder, 'cslb');
    cpSync(await builtExecutable(), executable);
    for (const name of ['pve-cslb', 'kubectl-cslb', 'kubectl_complete-cslb'])
      symlinkSync('cslb', join(folder, name));
  });
  after(() => rmSync(folder, { recursive: true }));

  const run = (name: string, args: readonly string[], env: Readonly<Record<string, string>> = {}) =>
    runCommand(join(folder, name), args, { PATH: '/nowhere', ...env });

  it('prints its version, and no Node warnings', async () => {
    const { stdout, stderr, code } = await run('cslb', ['--version']);
    expect({ stderr, code }).to.deep.equal({ stderr: '', code: 0 });
    expect(stdout).to.equal(`cslb ${project.version}\n`);
  });

  it('selects the command by its invocation name', async () => {
    expect((await run('pve-cslb', ['--help'])).stdout).to.match(/^Usage: cslb balance/);
    expect((await run('kubectl-cslb', ['--help'])).stdout).to.match(/^kubectl cslb /);
    expect((await run('kubectl_complete-cslb', ['reb'])).stdout).to.match(/^reboot\t/);
  });

  it('plans from a snapshot, with a policy that it checks by its CRD', async () => {
    const snapshot = labs.save('snapshot.json', JSON.stringify(SKEWED.snapshot));
    const plan = (policy: object) => {
      const file = labs.save('policy.json', JSON.stringify(policy));
      return run('cslb', ['plan', '--snapshot', snapshot, '--policy', file, '--output', 'json']);
    };
    const planned = await plan(policyOf(SKEWED));
    expect(planned.code, planned.stderr).to.equal(0);
    const targets = (moves: readonly { vmid: number; target: string }[]) =>
      moves.map(({ vmid, target }) => ({ vmid, target }));
    expect(targets(JSON.parse(planned.stdout).migrations)).to.deep.equal(targets(expectedMoves(SKEWED)));

    const refused = await plan({ ...policyOf(SKEWED), spec: { tolerance: '200%' } });
    expect(refused.code).to.equal(2);
    expect(refused.stderr).to.include('spec.tolerance');
  });

  it('plans and balances a cluster, with a lock and a record of its own', async () => {
    const { simulator, env } = await labs.start();
    const posts = () => simulator.requests().filter(({ method }) => method === 'POST').length;
    const dry = await run('cslb', ['balance', '--dry-run', '--tolerance', '0.3'], env);
    expect(dry).to.include({ stderr: '', code: 0 });
    expect(dry.stdout).to.include('pve1 → pve3');
    expect(posts()).to.equal(0);

    for (const attempt of [1, 2]) {
      const real = await run('pve-cslb', ['--no-wait', '--tolerance', '0.3'], env);
      expect(real, `run ${attempt}`).to.include({ stderr: '', code: 0 });
      expect(posts()).to.equal(1);
    }
  });
});
