// @extended: It runs init several times on the simulator.

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { ADMIN_PASSWORD, type InitCluster, initClusters } from '../../support/commands/init-cluster.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { runKubectlCslb } from '../../support/commands/run-kubectl-cslb.ts';
import { startPolicyServer } from '../../support/kubernetes/policy-server.ts';

describe('a set-up of init after `pvecm ca rotate`', () => {
  const start = initClusters();
  const files = liveLabs();
  const user = () => ({ env: { HOME: files.folder } });
  const admin = () => ({ env: { HOME: files.folder, CSLB_PROXMOX_PASS: ADMIN_PASSWORD } });
  const configFile = () => join(files.folder, '.config/cslb/config.yaml');
  const initArguments = ({ host }: InitCluster, ca: string) => [
    ...['init', host, '--yes'],
    ...['--ca-file', files.save('ca.pem', ca)],
  ];

  /** Replaces the value of the key that the advice names, in the file that it names. */
  function follow(advice: string, pattern: RegExp, value: string): void {
    const [, key, file = ''] = pattern.exec(advice) ?? expect.fail(advice);
    writeFileSync(file, readFileSync(file, 'utf8').replace(new RegExp(`${key}: .*`), `${key}: ${value}`));
  }

  async function rotatedSetUp() {
    const cluster = await start();
    await runCslb(initArguments(cluster, cluster.ca), admin());
    return { cluster, ca: await cluster.simulator.control.rotateCa() };
  }

  it('lets cslb plan and cslb balance name the keys of the configuration file, and no flag that was not given', async () => {
    const { ca } = await rotatedSetUp();
    const refusals = [await runCslb(['plan'], user()), await runCslb(['balance', '--dry-run'], user())];
    for (const { stderr } of refusals) {
      expect(stderr).to.include(`\`proxmox_node\` of ${configFile()}`);
      expect(stderr).to.not.match(/--ca-file|--proxmox-node/);
    }
    follow(refusals[0]?.stderr ?? '', /the CA in `(\w+)` of (\S+) did not/, files.save('new.pem', ca));
    const { code, stderr } = await runCslb(['plan'], user());
    expect(code, stderr).to.equal(0);
  });

  it('lets cslb plan name --ca-file if that replaces the CA of the configuration file', async () => {
    const { cluster } = await rotatedSetUp();
    const { stderr } = await runCslb(['plan', '--ca-file', files.save('old.pem', cluster.ca)], user());
    expect(stderr).to.include('the CA in --ca-file').and.not.include('`ca_file`');
  });

  it('is accepted by cslb init once the stored CA that it names is replaced', async () => {
    const { cluster, ca } = await rotatedSetUp();
    const init = async () => (await runCslb(initArguments(cluster, ca), admin())).stderr;
    const advice = await init();
    const [, caFile = ''] =
      /pve-root-ca\.pem into (\S+), which `ca_file` names/.exec(advice) ?? expect.fail(advice);
    writeFileSync(caFile, ca);

    expect(await init()).to.include('everything is already set up');
    expect(cluster.tokens()).to.have.length(1);
  });

  it('is accepted by init --export once the stored CA that it names is replaced', async () => {
    const [cluster, server] = await Promise.all([start(), startPolicyServer()]);
    const init = async (ca: string) =>
      (await runKubectlCslb(server, [...initArguments(cluster, ca), '--export'], admin())).stderr;
    try {
      await init(cluster.ca);
      const ca = await cluster.simulator.control.rotateCa();
      follow(await init(ca), /pve-root-ca\.pem into the key `(\S+)` of (\S+), in Base64/, btoa(ca));
      expect(await init(ca)).to.include('everything is already set up');
    } finally {
      await server.close();
    }
  });

  it('names no CA if the file belongs to a cluster of another name', async () => {
    const { cluster, ca } = await rotatedSetUp();
    writeFileSync(
      configFile(),
      readFileSync(configFile(), 'utf8').replace('init for lab/', 'init for other/'),
    );
    const { stderr } = await runCslb(initArguments(cluster, ca), admin());
    expect(stderr).to.include('choose another file with --config-file').and.not.include('pve-root-ca.pem');
  });
});
