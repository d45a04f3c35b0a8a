// @extended: It runs many variants on the simulator.

import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { ADMIN_PASSWORD, type InitCluster, initClusters } from '../../support/commands/init-cluster.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';

describe('the commands after cslb init', () => {
  const start = initClusters();
  const files = liveLabs();
  const configFile = () => join(files.folder, '.config/cslb/config.yaml');
  const run = (args: readonly string[], env: Readonly<Record<string, string>> = {}) =>
    runCslb(args, { env: { HOME: files.folder, ...env } });
  const planOf = async (args: readonly string[], env?: Readonly<Record<string, string>>) =>
    JSON.parse((await run([...args, '--output', 'json'], env)).stdout);
  let cluster: InitCluster;

  beforeEach(async () => {
    cluster = await start();
    const args = ['init', cluster.host, '--fingerprint', cluster.fingerprint, '--yes'];
    expect((await run(args, { CSLB_PROXMOX_PASS: ADMIN_PASSWORD })).code).to.equal(0);
  });

  it('read the cluster without a flag, and name it and the file', async () => {
    for (const args of [['plan'], ['check'], ['place', '--memory', '1Gi', '--cpus', '1'], ['snapshot']]) {
      const { code, stderr } = await run(args);
      expect(stderr, args[0]).to.equal(`Using cluster lab from ${configFile()}.\n`);
      expect(code, args[0]).to.be.oneOf([0, 3]);
    }
  });

  it("plan as `balance` does with the file's strategy and exclusions, also from a snapshot", async () => {
    const [{ vmid }] = (await planOf(['plan'])).migrations;
    appendFileSync(configFile(), `exclude_vmids: [${vmid}]\n`);
    const { plan } = await planOf(['balance', '--dry-run']);
    const snapshot = files.save('lab.json', (await run(['snapshot'])).stdout);
    const moves = ({ migrations }: { migrations: { vmid: number; target: string }[] }) =>
      migrations.map((each) => `${each.vmid} ${each.target}`);

    expect(moves(plan).join()).to.not.include(`${vmid} `);
    for (const args of [['plan'], ['plan', '--snapshot', snapshot]]) {
      const report = await planOf(args);
      expect(report.strategy).to.equal('Cslb');
      expect(moves(report)).to.deep.equal(moves(plan));
    }
    expect((await planOf(['plan', '--strategy', 'Optimize'])).strategy).to.equal('Optimize');
  });

  it('take another file from --config-file or CSLB_CONFIG_FILE', async () => {
    const other = files.save('other.yaml', `${readFileSync(configFile(), 'utf8')}strategy: Optimize\n`);
    expect((await planOf(['plan', '-c', other])).strategy).to.equal('Optimize');
    expect((await planOf(['plan'], { CSLB_CONFIG_FILE: other })).strategy).to.equal('Optimize');
  });

  it('note a NodeMaintenance in the policy file, which `balance` does not carry out', async () => {
    const manifest = (kind: string, spec: object) =>
      JSON.stringify({ apiVersion: 'pve-cslb.io/v1alpha1', kind, metadata: { name: 'lab' }, spec });
    const clusterRef = { name: 'lab' };
    const drain = manifest('NodeMaintenance', { clusterRef, nodes: ['pve1'], action: 'Drain' });
    const policy = files.save('policy.yaml', `${manifest('BalancePolicy', { clusterRef })}\n---\n${drain}`);
    const { stderr } = await run(['balance', '--config-file', configFile(), '--policy', policy]);
    expect(stderr).to.include('NodeMaintenances in --policy are ignored here');
  });

  it("keep the file's policy if --policy has only a NodeMaintenance", async () => {
    const spec = { clusterRef: { name: 'lab' }, nodes: ['pve1'], action: 'Drain' };
    const head = { apiVersion: 'pve-cslb.io/v1alpha1', kind: 'NodeMaintenance', metadata: { name: 'disk' } };
    const args = ['plan', '--policy', files.save('drain.yaml', JSON.stringify({ ...head, spec }))];
    const { strategy, maintenances } = await planOf(args);
    expect(strategy).to.equal('Cslb');
    const [{ vmid }] = maintenances[0].migrations;
    appendFileSync(configFile(), `exclude_vmids: [${vmid}]\n`);
    expect((await planOf(args)).maintenances[0].staying).to.have.nested.property('[0].vmid', vmid);
  });

  it('ignore the file if variables name a cluster', async () => {
    const { env } = await files.start();
    const { stdout, stderr } = await run(['plan', '-o', 'json'], { ...env, CSLB_CONFIG_FILE: configFile() });
    expect(JSON.parse(stdout).strategy).to.equal('Cslb');
    expect(stderr).to.not.include(configFile());
  });

  it("ask for the secret of another --token-id instead of sending the file's, and name the file", async () => {
    expect((await run(['plan', '--token-id', 'other@pve!mine'])).stderr)
      .to.include('Secret of other@pve!mine is missing')
      .and.include(`Using the connection from ${configFile()}.`);
  });

  it("refuse a file that has lost its settings, instead of asking for root's password", async () => {
    writeFileSync(configFile(), '');
    for (const args of [
      ['plan'],
      ['reboot', '--dry-run'],
      ['balance'],
      ['balance', '--config-file', configFile()],
    ]) {
      const { code, stderr } = await run(args);
      expect(code, args[0]).to.equal(2);
      expect(stderr, args[0]).to.include(`${configFile()} has no settings`);
    }
  });

  it('end a plan with the `balance` that uses the same file and strategy', async () => {
    const other = files.save('other.yaml', readFileSync(configFile(), 'utf8'));
    const lastLine = async (args: readonly string[], env?: Readonly<Record<string, string>>) =>
      (await run(['plan', ...args], env)).stdout.trimEnd().split('\n').at(-1);

    expect(await lastLine([])).to.equal('  cslb balance');
    expect(await lastLine(['--strategy', 'Optimize'])).to.equal('  cslb balance --strategy Optimize');
    expect(await lastLine(['-c', other])).to.equal(`  cslb balance --config-file ${other}`);
    expect(await lastLine([], { CSLB_CONFIG_FILE: other })).to.equal('  cslb balance');
    // With this variable, a bare `cslb balance` would log in to localhost, and would not ask.
    expect(await lastLine([], { CSLB_PROXMOX_PASS: ADMIN_PASSWORD })).to.equal(
      `  cslb balance --config-file ${configFile()}`,
    );
  });

  it('name no `balance` after a plan that it would not run', async () => {
    const snapshot = files.save('lab.json', (await run(['snapshot'])).stdout);
    const policy = join(files.folder, '.config/cslb/policy.yaml');
    const { env } = await files.start();
    const plans = [
      await run(['plan', '--snapshot', snapshot, '-c', configFile()]),
      await run(['plan', '--policy', policy]),
      await run(['plan', '--proxmox-node', cluster.host, '-c', configFile()]),
      await run(['plan'], env),
    ];
    const text = readFileSync(policy, 'utf8');
    for (const setting of ['suspend: true', 'exclusions: {types: [qemu, lxc]}']) {
      writeFileSync(policy, `${text}  ${setting}\n`);
      plans.push(await run(['plan']));
    }
    for (const { code, stdout, stderr } of plans) {
      expect(code, stderr).to.equal(0);
      expect(stdout).to.not.include('cslb balance');
    }
  });

  it('say in a review comment that the plan waits for an approval', async () => {
    expect((await run(['plan', '--output', 'markdown'])).stdout).to.match(/approv/i);
  });
});
