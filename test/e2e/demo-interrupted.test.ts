// @extended: It is slow.

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { ensureControlPlane } from '../../scripts/tools/control-plane.mjs';
import { eventually } from '../support/processes/eventually.ts';
import { type CommandResult, runCommand } from '../support/processes/run-command.ts';
import { waitFor } from '../support/processes/wait-for.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const DEMO = join(ROOT, 'scripts', 'demo.ts');
const OPERATOR = 'system:serviceaccount:pve-cslb-system:pve-cslb-operator';

/** A running demo and its output. */
interface RunningDemo {
  readonly child: ChildProcess;
  output(): string;
}

function startDemo(): RunningDemo {
  const child = spawn(process.execPath, [DEMO], { cwd: ROOT, stdio: ['ignore', 'pipe', 'inherit'] });
  let written = '';
  child.stdout.setEncoding('utf8').on('data', (piece: string) => {
    written += piece;
  });
  return { child, output: () => written };
}

describe('npm run demo, interrupted or mistyped,', () => {
  it('gives the operator no permission that it does not need, and leaves nothing behind at Ctrl-C', async () => {
    const kubectl = join(await ensureControlPlane(process.env), 'kubectl');
    const demo = startDemo();
    // The `close` event also waits for the end of the output.
    const ended = once(demo.child, 'close');
    await eventually(() => demo.output().includes(': Running') || demo.child.exitCode !== null);
    const [, kubeconfig = ''] = /KUBECONFIG=(\S+)/.exec(demo.output()) ?? [];
    const [pasted = ''] = /^ +export PATH=.*\n +export KUBECONFIG=.*\n/m.exec(demo.output()) ?? [];
    const status = `${pasted}kubectl cslb status --namespace proxmox`;
    const plugin = await runCommand('sh', ['-c', status], process.env);
    expect(plugin, 'what people paste').to.include({ code: 0, stderr: '' });
    expect(plugin.stdout).to.include('BalancePolicy lab in namespace proxmox');
    const ask = (...args: readonly string[]): Promise<CommandResult> =>
      runCommand(kubectl, ['--kubeconfig', kubeconfig, '--namespace', 'proxmox', ...args], process.env);

    async function rightsIn(namespace: string): Promise<readonly string[]> {
      const rights = await ask('auth', 'can-i', '--list', '--no-headers', '--as', OPERATOR, '-n', namespace);
      return rights.stdout
        .split('\n')
        .filter((line) => /^\S/.test(line) && !line.includes('selfsubject'))
        .map((line) => line.replaceAll(/ {2,}/g, ' ').trim());
    }
    expect(await rightsIn('proxmox')).to.have.members([
      'balancepolicies.pve-cslb.io [] [] [get list watch]',
      'nodemaintenances.pve-cslb.io [] [] [get list watch delete patch]',
      'pveclusters.pve-cslb.io [] [] [get list watch]',
      'guestreports.pve-cslb.io [] [] [create delete list update]',
      'balancepolicies.pve-cslb.io/status [] [] [patch]',
      'nodemaintenances.pve-cslb.io/status [] [] [patch]',
      'pveclusters.pve-cslb.io/status [] [] [patch]',
      'events.events.k8s.io [] [] [create patch]',
      'secrets [] [lab-pve] [get]',
      'configmaps [] [lab-ca] [get]',
    ]);
    expect(await rightsIn('pve-cslb-system')).to.have.members([
      'leases.coordination.k8s.io [] [] [create]',
      'leases.coordination.k8s.io [] [pve-cslb-operator] [get update]',
      'configmaps [] [pve-cslb-operator-checkpoints] [get patch]',
      'namespaces [] [pve-cslb-system] [get]',
    ]);
    expect(await rightsIn('default')).to.deep.equal([]);
    // Events are sent in the background.
    await waitFor(
      'an Event of the plan',
      () => ask('get', 'events', '--output', 'jsonpath={.items[*].reason}'),
      ({ stdout }) => stdout.includes('Planned'),
    );

    demo.child.kill('SIGINT');
    expect(await ended).to.deep.equal([130, null]);
    const processes = await runCommand('ps', ['-A', '-o', 'args='], process.env);
    expect(processes.stdout).to.not.include(dirname(kubeconfig));
    expect(existsSync(dirname(kubeconfig))).to.equal(false);
    expect(demo.output()).to.match(/Stopped by SIGINT\.\n$/);
  });

  it('prints its usage for invalid arguments', async () => {
    const result = await runCommand(process.execPath, [DEMO, '--kep'], process.env);
    expect(result.code).to.equal(2);
    expect(result.stderr).to.include("'--kep'").and.to.include('Usage: npm run demo');
  });
});
