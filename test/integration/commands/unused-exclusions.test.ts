// @extended: It is slow.

import { expect } from 'chai';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';

const POLICY = `{apiVersion: pve-cslb.io/v1alpha1, kind: BalancePolicy, metadata: {name: lab},
  spec: {clusterRef: {name: lab}, mode: Automatic, exclusions: {tags: [prods]}}}`;

describe('an excluded tag that no guest has', () => {
  const labs = liveLabs();

  for (const line of [
    'balance -q',
    'balance -q --tolerance 1',
    'balance --tolerance 1',
    'plan',
    'check',
    'place --like 100',
  ]) {
    it(`is one warning of cslb ${line}, with exit code 0`, async () => {
      const { env, clock } = await labs.start();
      const { code, stdout, stderr } = await runCslb([...line.split(' '), '--policy', '-'], {
        stdin: POLICY,
        env,
        clock: clock(),
      });
      expect(code, stderr).to.equal(0);
      expect(
        (stdout + stderr).replaceAll(/\s+/g, ' ').match(/prods \(did you mean prod\?\)/g),
      ).to.have.lengthOf(1);
    });
  }

  it('is named in the preview of cslb drain', async () => {
    const { env, clock } = await labs.start();
    const args = ['drain', 'pve1', '--dry-run', '--policy', '-'];
    const { stdout } = await runCslb(args, { stdin: POLICY, env, clock: clock() });
    expect(stdout.replaceAll(/\s+/g, ' ')).to.include('matches no guest: prods (did you mean prod?)');
  });
});

describe('an excluded node in capitals', () => {
  const labs = liveLabs();

  async function start() {
    const { env, clock } = await labs.start();
    return (line: string, nodes: string) =>
      runCslb([...line.split(' '), '--policy', '-'], {
        stdin: POLICY.replace('tags: [prods]', `nodes: [${nodes}]`),
        env,
        clock: clock(),
      });
  }

  for (const line of ['balance --dry-run', 'plan', 'check', 'place --like 100', 'drain pve1 --dry-run']) {
    it(`gives the same result of cslb ${line} as in lower case`, async () => {
      const run = await start();
      const { code, stdout } = await run(line, 'pve2');
      expect(code).to.be.oneOf([0, 3]);
      expect(await run(line, 'PVE2')).to.include({ code, stdout });
    });
  }

  it('stays excluded in an anonymised snapshot', async () => {
    const run = await start();
    const exclusionsFor = async (nodes: string) =>
      JSON.parse((await run('snapshot - --anonymise', nodes)).stdout).policy.spec.exclusions;
    expect(await exclusionsFor('P*2')).to.deep.equal(await exclusionsFor('pve2'));
  });
});
