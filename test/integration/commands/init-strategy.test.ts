// @extended: It runs init several times on the simulator.

import { expect } from 'chai';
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

  it('stores the strategy, which a later run without the option keeps', async () => {
    const cluster = await start();
    for (const { stdout, stderr } of [await init(cluster, '--strategy', 'cslb'), await init(cluster)]) {
      expect(stdout).to.include('Planned with Cslb');
      expect(stderr).to.not.include('strategy');
    }
  });

  it('warns that an existing file keeps another strategy', async () => {
    const cluster = await start();
    await init(cluster);
    const { stdout, stderr } = await init(cluster, '--strategy', 'Cslb');
    expect(stderr.replaceAll(/\s+/g, ' ')).to.include('keeps its strategy Optimize: set `strategy: Cslb`');
    expect(stdout).to.include('Planned with Optimize');
  });

  it('is repeated in the last command of a dry run', async () => {
    const { stdout } = await init(await start(), '--strategy', 'Cslb', '--dry-run');
    expect(stdout).to.match(/cslb init .* --strategy Cslb/);
  });

  it('rejects an unknown strategy before it changes anything', async () => {
    const cluster = await start();
    const { code, stderr } = await init(cluster, '--strategy', 'Best');
    expect(code).to.equal(2);
    expect(stderr).to.include('Cslb or Optimize');
    expect(cluster.writes()).to.deep.equal([]);
  });
});
