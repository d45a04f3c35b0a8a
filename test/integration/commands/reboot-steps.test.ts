// @extended: It reboots nodes, and starts a process.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import type { Simulator } from '../../../simulator/simulator.ts';
import { shellQuote } from '../../../src/lib/text/shell-quote.ts';
import { builtProgram } from '../../support/commands/cslb-program.ts';
import { liveLabs, openLiveLab } from '../../support/commands/live-lab.ts';
import { runInTerminal, skipWithoutScript } from '../../support/commands/pseudo-terminal.ts';
import { OPERATOR_TOKEN } from '../../support/lab/balance-scenario.ts';
import { ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { standaloneCommand } from '../../support/maintenance/standalone-command.ts';
import { waitFor } from '../../support/processes/wait-for.ts';
import { startDirectSimulator } from '../../support/simulator/direct-reads.ts';
import { createVirtualClock, type VirtualClock } from '../../support/virtual-time/virtual-clock.ts';

describe("cslb reboot with the user's own steps, without Kubernetes,", function () {
  this.timeout(300_000);
  const labs = liveLabs();
  let clock: VirtualClock;
  let simulator: Simulator;

  beforeEach(async () => {
    clock = createVirtualClock();
    simulator = await startDirectSimulator({ scenario: ordinaryCluster([vm(100, 'pve1', 4)]), clock });
    await clock.advance(60_000);
  });

  afterEach(() => simulator.stop());

  const rebooted = () =>
    simulator.cluster
      .tasks()
      .filter(({ type }) => type === 'stopall')
      .map(({ node }) => node);

  function script(name: string, text: string): string {
    const file = join(labs.folder, name);
    writeFileSync(file, `#!/bin/sh\n${text}\n`, { mode: 0o755 });
    return file;
  }

  it('reboots no node if --before-reboot fails, and continues when the command is repeated', async () => {
    const cslb = standaloneCommand(simulator, labs.folder, clock.advance);
    const words = `reboot pve1 --yes --before-reboot ${script('update', 'exit 100')} --after-reboot env`;
    const failed = await cslb(words);
    expect(failed.code, failed.text).to.equal(3);
    expect(failed.text).to.include('exited with code 100.').and.to.include('To give up: cslb reboot --end');
    expect(rebooted()).to.deep.equal([]);

    script('update', 'echo "updating $CSLB_NODE"');
    const { code, text } = await cslb(words);
    expect(code, text).to.equal(0);
    expect(text).to.match(/updating pve1 .* CSLB_NODE=pve1 /);
    expect(text).to.not.include('CSLB_TOKEN');
    expect(rebooted()).to.deep.equal(['pve1']);
  });

  it('names the nodes that have not rebooted, and the node whose --after-reboot is missing, if the user gives up', async () => {
    const cslb = standaloneCommand(simulator, labs.folder, clock.advance);
    const update = script('update', '[ "$CSLB_NODE" != pve3 ]');
    expect((await cslb(`reboot --yes --before-reboot ${update} --after-reboot true`)).code).to.equal(3);
    const { code, text } = await cslb('reboot --end');
    expect(rebooted()).to.deep.equal(['pve2']);
    expect(text)
      .to.include('It has not rebooted pve1, pve3.')
      .and.include('Your --after-reboot command has not succeeded for pve3:');
    expect(code).to.equal(0);
  });

  it('names a node whose drain has timed out as not rebooted, if the user gives up', async () => {
    const cslb = standaloneCommand(simulator, labs.folder, (milliseconds) =>
      clock.advance(20 * milliseconds),
    );
    simulator.control.addFault({
      matches: { method: 'POST', path: /\/migrate$/ },
      times: 1_000,
      effect: { kind: 'answer', status: 500, reason: 'storage is busy', body: undefined },
    });
    const failed = await cslb('reboot pve1 --yes');
    expect(failed.text).to.include('pve1 was not drained in time');
    expect((await cslb('reboot --end')).text).to.include('It has not rebooted pve1.');
  });

  it('does not take keys that were pressed before --confirm-each asked as its answer', async function () {
    skipWithoutScript(this);
    const { env } = openLiveLab(simulator, labs.folder, clock, OPERATOR_TOKEN);
    const { binary, args } = await builtProgram();
    const command = [binary, ...args, 'reboot', 'pve3', '--yes', '--confirm-each'].map(shellQuote).join(' ');
    const terminal = runInTerminal(command, { ...env, PATH: process.env.PATH }, { 'now? [y/N] ': 'n' });
    terminal.type('y\ry');
    const { code, screen } = await terminal.ended;
    expect([code, rebooted()], screen).to.deep.equal([2, []]);
    expect(screen).to.include('You have not confirmed the reboot of pve3.');
  });

  it('lets a step read its input and finish despite two Ctrl-C and a hangup, and then exits without a reboot', async () => {
    const { env } = openLiveLab(simulator, labs.folder, clock, OPERATOR_TOKEN);
    const { binary, args } = await builtProgram();
    const step = `sh -c 'echo asking; read answer; echo "finished with $answer"'`;
    const cslb = spawn(binary, [...args, 'reboot', 'pve3', '--yes', '--before-reboot', step], {
      env: { ...env, PATH: process.env.PATH },
      detached: true,
    });
    const group = -(cslb.pid ?? expect.fail('cslb has not started.'));
    const ended = once(cslb, 'close');
    let output = '';
    for (const stream of [cslb.stdout, cslb.stderr])
      stream.on('data', (chunk) => {
        output += chunk;
      });
    const printed = (text: string) =>
      waitFor(
        `cslb prints '${text}'`,
        () => output,
        (all) => all.includes(text),
      );
    try {
      await printed('asking');
      // A terminal sends the signal to the whole process group.
      process.kill(group, 'SIGINT');
      await printed('Your command keeps running');
      process.kill(group, 'SIGINT');
      process.kill(group, 'SIGHUP');
      cslb.stdin.end('yes\n');
      expect((await ended)[0], output).to.equal(1);
    } finally {
      if (cslb.exitCode === null) process.kill(group, 'SIGKILL');
    }
    expect(output).to.match(/finished with yes.*run this command again/s);
    expect(rebooted()).to.deep.equal([]);
  });
});
