// @extended: It is slow.

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { type DemoIo, ensureDemoTools } from '../../../scripts/demo/missing-tools.ts';
import { DEMO_TOOLS } from '../../../scripts/demo/tools.mjs';
import { findTools } from '../../../scripts/tools/tools.mjs';
import { scaledClock } from '../../../simulator/scaled-clock.ts';
import { systemClock } from '../../../src/lib/clock.ts';
import { runCommand } from '../../support/processes/run-command.ts';
import { installFailingGo, installGo } from '../../support/processes/tool-programs.ts';

describe('the demo on a machine that cannot download its tools', () => {
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'demo-tools-'));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  function audience(write: (text: string) => void, signal = new AbortController().signal): DemoIo {
    return {
      output: { write },
      style: (_, text) => text,
      env: { PATH: join(folder, 'bin'), XDG_CACHE_HOME: join(folder, 'cache'), TOOL_DOWNLOADS: 'off' },
      clock: scaledClock(systemClock, 20),
      signal,
    };
  }

  it('balances the cluster without Kubernetes while they are built, and says what follows', async () => {
    installGo(join(folder, 'bin'));
    let written = '';
    const given = audience((text) => {
      written += text;
    });
    expect(await ensureDemoTools(given, 'optional')).to.equal(true);

    expect(written).to.include('It is built now, which takes about 10 minutes on 2 cores, once.');
    expect(written)
      .to.match(/^Built kube-apiserver \(3 of 3\) in \d+ s\.$/m)
      .and.not.include('kubeconform');
    expect(written)
      .to.match(/^\$ cslb balance /m)
      .and.match(/^Plan, imbalance 5\d\.\d% → \d\.\d%:$/m);
    expect(written).to.match(/^(\d+) of \1 migrations succeeded\.$/m);
    expect(written).to.match(/\nWhat follows: .*BalancePolicy/);
    for (const set of DEMO_TOOLS) expect(findTools(set, given.env)).to.be.a('string');
  });

  it('stops balancing when it is interrupted', async () => {
    const interrupted = new AbortController();
    const given = audience((text) => {
      if (text.includes('Plan, imbalance')) interrupted.abort(new Error('seen enough'));
    }, interrupted.signal);
    expect(await ensureDemoTools(given, 'optional').catch((error) => error.message)).to.equal('seen enough');
  });

  it('ends after the balancing if their build fails, and announces no operator', async () => {
    installFailingGo(join(folder, 'bin'));
    const written: string[] = [];
    expect(
      await ensureDemoTools(
        audience((text) => written.push(text)),
        'optional',
      ),
    ).to.equal(false);
    expect(written.join(''))
      .to.match(/migrations succeeded.*could not be built/s)
      .and.not.include('What follows');
  });

  const runDemo = (args: readonly string[], variables: NodeJS.ProcessEnv = {}) =>
    runCommand(process.execPath, ['scripts/demo.ts', ...args], { ...audience(() => {}).env, ...variables });

  it('balances the cluster if they cannot be built either, says once what to install, and exits with 0', async () => {
    const { code, stdout, stderr } = await runDemo([]);
    expect({ code, stderr }, stdout).to.deep.equal({ code: 0, stderr: '' });
    expect(stdout)
      .to.match(/^(\d+) of \1 migrations succeeded\.$/m)
      .and.not.match(/What follows|Until then/);
    expect(
      stdout.match(/Go 1\.26 or newer is not on the PATH .* install micromamba to download them/g),
    ).to.have.length(1);
  });

  it('fails at once with --playground', async () => {
    const { code, stdout, stderr } = await runDemo(['--playground']);
    expect(stderr).to.include('install micromamba');
    expect(stdout).to.not.include('cslb balance');
    expect(code).to.equal(1);
  });

  it('fails if KUBEBUILDER_ASSETS names a folder without the tools', async () => {
    const { code, stderr } = await runDemo([], { KUBEBUILDER_ASSETS: folder });
    expect(stderr).to.include('which has no etcd');
    expect(code).to.equal(1);
  });
});
