// @extended: It runs an operator and real commands.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { tmpdir } from 'node:os';
import { expect } from 'chai';
import { VERSION } from '../../src/api/version.ts';
import { runCommandLine } from '../../src/commands/command-line.ts';
import { KUBECTL_COMMANDS, KUBECTL_CSLB } from '../../src/commands/kubectl/kubectl-commands.ts';
import { recordedIo } from '../support/commands/command-io.ts';
import { ADMIN_PASSWORD, type InitCluster, initClusters } from '../support/commands/init-cluster.ts';
import { openPluginShell } from '../support/commands/kubectl-plugin.ts';
import { skewedCluster } from '../support/lab/balance-scenario.ts';
import { type Lab, openLab } from '../support/lab/lab.ts';
import { waitFor } from '../support/processes/wait-for.ts';
import { searchUnless } from '../support/properties/searches.ts';

describe('a kubectl cslb command that waits for the operator', () => {
  let lab: Lab;
  beforeEach(async () => {
    lab = await openLab('waits');
  });
  afterEach(() => lab.close());
  const start = initClusters();

  async function init({ host, fingerprint }: InitCluster, timeout: string, ...more: readonly string[]) {
    lab.startOperator();
    const io = recordedIo({
      env: {
        KUBECONFIG: lab.controlPlane.adminKubeconfig,
        HOME: tmpdir(),
        CSLB_PROXMOX_PASS: ADMIN_PASSWORD,
      },
    });
    const flags = ['--namespace', lab.namespace, '--timeout', timeout, '--skip-operator-check', '--yes'];
    const args = ['init', host, '--fingerprint', fingerprint, ...flags, ...more];
    return { code: await runCommandLine(args, io, KUBECTL_COMMANDS, KUBECTL_CSLB), ...io.written };
  }

  it('succeeds with a note if init with Optimize finds a cluster that is two minutes old', async () => {
    const nodes = skewedCluster('lab').nodes.map((node) => ({ ...node, uptime: '2m' }));
    const { code, stdout, stderr } = await init(
      await start({ scenario: { nodes } }),
      '2m',
      '--strategy',
      'Optimize',
    );
    expect(code, stderr).to.equal(0);
    expect(stdout).to.include('The load history covers');
    expect(stderr)
      .to.include('Everything is set up, but the operator needs more load history')
      .and.include(`kubectl cslb plan lab --namespace ${lab.namespace}`);
  });

  it('says that an even cluster is balanced, and advises no restarts, if init finds only containers', async () => {
    const size = { type: 'lxc', cpus: 1, memory: '1Gi' } as const;
    const guests = [1, 2, 3, 4].map((at) => ({ ...size, vmid: 200 + at, name: `ct${at}`, node: `pve${at}` }));
    const { stdout, stderr } = await init(await start({ scenario: { guests } }), '2m');
    expect(stdout, stderr).to.include('lab is balanced.').and.include('This is a dry run');
    expect(stdout + stderr)
      .to.include('"mode":"Approve"')
      .and.not.include('Restart');
  });

  it('shows once why the policy of init is not Ready, and says what to do at the timeout', async () => {
    const fault = { path: '^/nodes/pve[234]/status', times: 1_000, effect: 'answer', status: 500 } as const;
    const { code, stderr } = await init(await start({ scenario: { events: [{ at: '0s', fault }] } }), '20s');
    expect(code, stderr).to.equal(1);
    expect(stderr.match(/not Ready yet: The load is known for only 1 of 4/g), stderr).to.have.length(1);
    expect(stderr).to.include('run the command again once that is fixed');
  });

  for (const signal of ['SIGHUP', 'SIGINT', 'SIGTERM'] as const)
    it(`deletes the draft of a dry run if its process group gets ${signal}${searchUnless(signal !== 'SIGTERM')}`, async () => {
      await lab.addCluster('lab', skewedCluster('lab'));
      // No operator runs, so the draft stays. The plugin creates it only for an operator of its own version.
      const status = JSON.stringify({ status: { operatorVersion: VERSION } });
      await lab.kubectl(['patch', 'pve', 'lab', '--subresource=status', '--type=merge', `--patch=${status}`]);
      const shell = await openPluginShell(lab.controlPlane.adminKubeconfig);
      const line = `exec kubectl-cslb reboot --dry-run --namespace ${lab.namespace}`;
      const command = spawn('/bin/sh', ['-c', line], {
        env: shell.environment,
        stdio: 'ignore',
        detached: true,
      });
      const ended = once(command, 'exit');
      const drafts = () => lab.kubectl(['get', 'nmaint', '--output=name']);
      try {
        await waitFor('the draft exists', drafts, (names) => names !== '');
        process.kill(-Number(command.pid), signal);
        await ended;
        expect(await drafts()).to.equal('');
      } finally {
        command.kill('SIGKILL');
        shell.close();
      }
    });
});
