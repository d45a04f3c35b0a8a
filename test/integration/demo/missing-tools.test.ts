// @extended: It is slow.

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { type DemoIo, ensureDemoTools } from '../../../scripts/demo/missing-tools.ts';
import { DEMO_TOOLS } from '../../../scripts/demo/tools.mjs';
import { findTools } from '../../../scripts/tools/tools.mjs';
import { scaledClock, systemClock } from '../../../src/lib/clock.ts';
import { installGo } from '../../support/processes/tool-programs.ts';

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
    await ensureDemoTools(given);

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

  it('says immediately what to install if they cannot be built either, and balances anyway', async () => {
    const interrupted = new AbortController();
    let written = '';
    const given = audience((text) => {
      written += text;
      if (text.includes('Plan, imbalance')) interrupted.abort(new Error('seen enough'));
    }, interrupted.signal);
    const problem = await ensureDemoTools(given).catch((error) => error.message);

    expect(problem).to.equal('seen enough');
    expect(written).to.match(/Go 1\.26 or newer is not on the PATH .* install micromamba to download them/);
  });
});
