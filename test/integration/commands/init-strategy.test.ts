// @extended: It runs init several times on the simulator.

import { appendFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { parse } from 'yaml';
import { ADMIN_PASSWORD, type InitCluster, initClusters } from '../../support/commands/init-cluster.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';

describe('cslb init --strategy', () => {
  const start = initClusters();
  const files = liveLabs();
  const init = ({ host, fingerprint }: InitCluster, ...args: readonly string[]) =>
    runCslb(['init', host, '--fingerprint', fingerprint, '--yes', ...args], {
      env: { HOME: files.folder, CSLB_PROXMOX_PASS: ADMIN_PASSWORD },
    });

  it('defaults to Cslb, as a policy does', async () => {
    expect((await init(await start())).stdout).to.include('Strategy: Cslb');
    const policy = readFileSync(join(files.folder, '.config/cslb/policy.yaml'), 'utf8');
    expect(parse(policy).spec.strategy).to.equal('Cslb');
  });

  it('leads to a plan that names Optimize once the policy drains a node', async () => {
    await init(await start());
    appendFileSync(join(files.folder, '.config/cslb/policy.yaml'), '  placement: {drainNodes: [pve1]}\n');
    const { stdout, stderr } = await runCslb(['plan'], { env: { HOME: files.folder } });
    expect(`${stdout}${stderr}`.replaceAll(/\s+/g, ' ')).to.include(
      'The strategy Cslb moves guests only to even out the load, so switch to Optimize',
    );
  });

  it('stores the strategy, which a later run without the option keeps', async () => {
    const cluster = await start();
    for (const { stdout, stderr } of [await init(cluster, '--strategy', 'optimize'), await init(cluster)]) {
      expect(stdout).to.include('Strategy: Optimize');
      expect(stderr).to.not.include('strategy');
    }
  });

  it('warns that an existing policy keeps another strategy', async () => {
    const cluster = await start();
    await init(cluster);
    const { stdout, stderr } = await init(cluster, '--strategy', 'Optimize');
    expect(stderr.replaceAll(/\s+/g, ' ')).to.include(
      'policy.yaml keeps its strategy Cslb: set `strategy: Optimize`',
    );
    expect(stdout).to.include('Strategy: Cslb');
  });

  it("compares the option with the policy's strategy, and not with the default", async () => {
    const cluster = await start();
    await init(cluster, '--strategy', 'Optimize');
    expect((await init(cluster, '--strategy', 'Optimize')).stderr).to.not.include('keeps its strategy');
    expect((await init(cluster, '--strategy', 'Cslb')).stderr.replaceAll(/\s+/g, ' ')).to.include(
      'policy.yaml keeps its strategy Optimize',
    );
  });

  it('names the configuration file in that warning if the strategy stands there', async () => {
    const cluster = await start();
    await init(cluster);
    appendFileSync(join(files.folder, '.config/cslb/config.yaml'), 'strategy: Optimize\n');
    expect((await init(cluster, '--strategy', 'Cslb')).stderr.replaceAll(/\s+/g, ' ')).to.include(
      'config.yaml keeps its strategy Optimize',
    );
  });

  it('is repeated in the last command of a dry run', async () => {
    const { stdout } = await init(await start(), '--strategy', 'Optimize', '--dry-run');
    expect(stdout).to.match(/cslb init .* --strategy Optimize/);
  });

  it('rejects an unknown strategy before it changes anything', async () => {
    const cluster = await start();
    const { code, stderr } = await init(cluster, '--strategy', 'Best');
    expect(code).to.equal(2);
    expect(stderr).to.include('Cslb or Optimize');
    expect(cluster.writes()).to.deep.equal([]);
  });
});
