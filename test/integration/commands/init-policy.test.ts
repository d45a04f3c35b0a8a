// @extended
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { withWindowsVm } from '../../support/closed-loop/sized-cluster.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';

const OWN_POLICY = `{apiVersion: pve-cslb.io/v1alpha1, kind: BalancePolicy, metadata: {name: lab},
  spec: {clusterRef: {name: lab}, tolerance: 77%}}`;

describe('the policy of cslb init', () => {
  const labs = liveLabs();
  const configFile = () => join(labs.folder, 'config.yaml');

  async function startLab() {
    const lab = await labs.start({ ...withWindowsVm(), users: [{ name: 'root@pam', password: 'sesame' }] });
    const { url, caCertificate } = lab.simulator;
    async function run(...args: readonly string[]): Promise<string> {
      const options = { env: { HOME: labs.folder }, clock: lab.clock() };
      const { code, stdout, stderr } = await runCslb([...args, '--config-file', configFile()], options);
      expect(code, stderr).to.equal(0);
      return stdout + stderr;
    }
    const login = [
      '--password-file',
      labs.save('password', 'sesame'),
      '--ca-file',
      labs.save('ca.pem', caCertificate),
    ];
    return { ...lab, run, init: () => run('init', url, '--endpoint', url, '--yes', ...login) };
  }

  it("keeps a stopped VM's room for a user who follows the next steps", async () => {
    const { init, run, simulator, advance } = await startLab();
    expect(await init())
      .to.include(`cslb balance --config-file ${configFile()}`)
      .and.include(`rm -f ${configFile()} ${join(labs.folder, 'policy.yaml')}`);
    writeFileSync(configFile(), readFileSync(configFile(), 'utf8').replace(/^dry_run.*/m, ''));
    simulator.control.setGuestStatus(100, 'stopped');
    await advance(600_000);

    expect(await run('balance'))
      .to.include('pve1 keeps room for windows (100)')
      .and.not.include('dry run');
  });

  it("neither replaces, uses nor removes a user's policy.yaml", async () => {
    const own = labs.save('policy.yaml', OWN_POLICY);
    expect(await (await startLab()).init())
      .to.include('policy-2.yaml')
      .and.include('tolerance 20%')
      .and.not.include(own);
    expect(readFileSync(own, 'utf8')).to.equal(OWN_POLICY);
  });

  it('keeps its edits when init runs again', async () => {
    const { init } = await startLab();
    await init();
    appendFileSync(join(labs.folder, 'policy.yaml'), '  tolerance: 66%\n');
    expect(await init())
      .to.include('everything is already set up')
      .and.include('tolerance 66%');
  });

  it('gives way to a policy that a script appends to the configuration file', async () => {
    const { init } = await startLab();
    await init();
    appendFileSync(configFile(), `policy: ${labs.save('own.yaml', OWN_POLICY)}\n`);
    expect(await init()).to.include('tolerance 77%');
  });
});
