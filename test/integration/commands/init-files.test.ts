import { hash } from 'node:crypto';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { ADMIN_PASSWORD, type InitCluster, initClusters } from '../../support/commands/init-cluster.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { runKubectlCslb } from '../../support/commands/run-kubectl-cslb.ts';
import { startPolicyServer } from '../../support/kubernetes/policy-server.ts';
import { BASE_RELEASE, readRecorded } from '../../support/released/release-folder.ts';
import { fingerprintOf } from '../../support/released/resumed-cluster.ts';

describe("the files of a release's init", () => {
  const start = initClusters();
  const labs = liveLabs();
  const pathOf = (file: string) => join(labs.folder, '.config/cslb', file);
  const options = () => ({ env: { HOME: labs.folder, CSLB_PROXMOX_PASS: ADMIN_PASSWORD } });
  const initArguments = ({ host, fingerprint }: InitCluster) => [
    'init',
    host,
    '--fingerprint',
    fingerprint,
    '--yes',
  ];

  /** Replaces a file by the recorded one, with this cluster's address and token. Returns the file's text. */
  function restore(file: string, cluster: InitCluster): string {
    const [token] = cluster.tokens();
    const ca = cluster.ca.trim();
    const tokenId = `cslb@pve!${token?.id}`;
    const values: Readonly<Record<string, string | undefined>> = {
      HOME: labs.folder,
      IDENTITY: `lab/${fingerprintOf(ca)}`,
      NETWORK: cluster.host.replace(/\.1$/, ''),
      TOKEN_ID: tokenId,
      TOKEN_SECRET: token?.secret,
      CA_HASH: hash('sha256', ca).slice(0, 8),
      BASE64_TOKEN_ID: btoa(tokenId),
      BASE64_TOKEN_SECRET: btoa(token?.secret ?? ''),
      BASE64_ENDPOINTS: btoa(cluster.endpoints.join('\n')),
      BASE64_CA: btoa(ca),
    };
    const recorded = readRecorded(BASE_RELEASE, `stored/init/${file}`);
    const text = recorded.replaceAll(
      /\$([A-Z\d_]+)/g,
      (_, name: string) => values[name] ?? expect.fail(name),
    );
    writeFileSync(pathOf(file), text);
    return text;
  }

  it('give cslb a plan, and a second init keeps them and their token @extended', async () => {
    const cluster = await start();
    await runCslb(initArguments(cluster), options());
    const files = ['config.yaml', 'policy.yaml'];
    const texts = files.map((file) => restore(file, cluster));
    const plan = await runCslb(['balance', '--config-file', pathOf('config.yaml')], {
      env: { HOME: labs.folder },
    });
    const again = await runCslb(initArguments(cluster), options());

    expect(plan.stdout, plan.stderr).to.match(/guest-10\d.*pve1/);
    expect(again.stderr).to.include('everything is already set up');
    expect(files.map((file) => readFileSync(pathOf(file), 'utf8'))).to.deep.equal(texts);
    expect(cluster.tokens()).to.have.length(1);
  });

  it('are still the files of their cluster after a renewal of its CA @extended', async () => {
    const cluster = await start();
    await runCslb(initArguments(cluster), options());
    restore('config.yaml', cluster);
    await cluster.simulator.control.renewCa();
    const again = await runCslb(initArguments(cluster), options());

    expect(again.stderr).to.include('everything is already set up');
    expect(cluster.tokens()).to.have.length(1);
  });

  it('are refused for another cluster of the same name @extended', async () => {
    const [cluster, namesake] = await Promise.all([start(), start()]);
    await runCslb(initArguments(cluster), options());
    const text = restore('config.yaml', cluster);
    const refused = await runCslb(initArguments(namesake), options());

    expect(refused.stderr).to.include('was not created by init for this cluster');
    expect(readFileSync(pathOf('config.yaml'), 'utf8')).to.equal(text);
    expect(namesake.writes()).to.deep.equal([]);
  });

  it('remain a dry run for a bare cslb balance, and cslb plan says how to end that @extended', async () => {
    const cluster = await start();
    await runCslb(initArguments(cluster), options());
    for (const file of ['config.yaml', 'policy.yaml']) restore(file, cluster);
    const user = { env: { HOME: labs.folder }, typed: ['y'] };

    expect((await runCslb(['plan'], user)).stdout).to.match(
      /To migrate guests, remove dry_run from the configuration file, and run:\n {2}cslb balance\n$/,
    );
    expect((await runCslb(['balance'], user)).stdout).to.include('This is a dry run');
    expect(cluster.writes().filter(({ path }) => path.endsWith('/migrate'))).to.deep.equal([]);
  });

  it("give way to a user's policy, and warn only if init's policy was edited @extended", async () => {
    const cluster = await start();
    await runCslb(initArguments(cluster), options());
    const own = labs.save('own.yaml', readFileSync(pathOf('policy.yaml'), 'utf8'));
    for (const file of ['config.yaml', 'policy.yaml']) restore(file, cluster);
    appendFileSync(pathOf('config.yaml'), `policy: ${own}\n`);
    const warnings = async () => (await runCslb(['plan'], { env: { HOME: labs.folder } })).stderr;

    expect(await warnings()).to.not.include('have no effect');
    appendFileSync(pathOf('policy.yaml'), '  tolerance: 30%\n');
    expect(await warnings()).to.include('have no effect');
  });

  it('let a second init --export keep the Secret and its token @extended', async () => {
    const [cluster, server] = await Promise.all([start(), startPolicyServer()]);
    const init = () =>
      runKubectlCslb(server, [...initArguments(cluster), '--export', '--namespace=proxmox'], options());
    await init();
    const text = restore('proxmox.lab-pve.yaml', cluster);
    const again = await init().finally(server.close);

    expect(again.stderr).to.include('everything is already set up');
    expect(readFileSync(pathOf('proxmox.lab-pve.yaml'), 'utf8')).to.equal(text);
    expect(cluster.tokens()).to.have.length(1);
  });
});
