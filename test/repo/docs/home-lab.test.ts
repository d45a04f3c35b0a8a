// @extended: It is slow.
import { appendFileSync, cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { parse, stringify } from 'yaml';
import { parseScenario } from '../../../simulator/scenario/read-document.ts';
import type { Simulator } from '../../../simulator/simulator.ts';
import { runCommandLine } from '../../../src/commands/command-line.ts';
import { COMMANDS } from '../../../src/commands/commands.ts';
import { recordedIo } from '../../support/commands/command-io.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { TWO_MOVES } from '../../support/commands/two-moves.ts';
import {
  blocksOf,
  commandsOf,
  expectShown,
  inlineCommandsOf,
} from '../../support/documentation/documented-blocks.ts';
import { waitFor } from '../../support/processes/wait-for.ts';
import { startDirectSimulator } from '../../support/simulator/direct-reads.ts';
import { commandClock } from '../../support/virtual-time/command-clock.ts';
import { createVirtualClock } from '../../support/virtual-time/virtual-clock.ts';

const PAGE = 'docs/guides/home-lab.md';
const SCENARIO = readFileSync(new URL('../../../examples/home-lab.yaml', import.meta.url), 'utf8');
const PRACTICE_ADDRESS = '127.0.0.1:8263';
const SHOWN_COMMANDS = [...new Set([...commandsOf(PAGE), ...inlineCommandsOf(PAGE)])];
const PRACTICE_COMMANDS = SHOWN_COMMANDS.filter((command) => command.includes(PRACTICE_ADDRESS));
/** A command that waits sleeps at least this long, so that it sends fewer requests. */
const MIN_WAIT_MS = 16_000;

/** Follows the guide's steps for moving to another machine, and returns the new home directory. */
function moveToAnotherHome(oldHome: string): string {
  const newHome = join(oldHome, 'other-machine');
  for (const folder of ['.config/cslb', '.local/state/cslb']) {
    cpSync(join(oldHome, folder), join(newHome, folder), { recursive: true });
    rmSync(join(oldHome, folder), { recursive: true });
  }
  const configFile = join(newHome, '.config/cslb/config.yaml');
  const config = parse(readFileSync(configFile, 'utf8'));
  for (const key of ['policy', 'ca_file']) config[key] = config[key].replace(oldHome, newHome);
  writeFileSync(configFile, stringify(config));
  return newHome;
}

describe(PAGE, function () {
  this.timeout(300_000);
  const labs = liveLabs();
  let running: Simulator | undefined;
  afterEach(() => running?.stop());

  it('leads from init to a reboot and a drain with every one of its commands, and shows their output', async () => {
    const { advance, ...time } = createVirtualClock();
    const simulator = await startDirectSimulator({ scenario: parseScenario(SCENARIO), clock: time });
    running = simulator;
    await advance(60_000);
    const clock = commandClock(time, (milliseconds) => advance(Math.max(milliseconds, MIN_WAIT_MS)));
    const typedCommands = new Set<string>();
    let home = labs.folder;
    async function type(command: string, more: readonly string[] = [], code = 0): Promise<string> {
      typedCommands.add(command);
      const words = command.replace('~', labs.folder).replace('"$PVE_NODE"', simulator.url).split(' ');
      const run = await runCslb([...words.slice(1), ...more], {
        env: { HOME: home },
        clock,
        typed: ['y'],
      });
      expect(run.code, `${command}\n${run.stdout}${run.stderr}`).to.equal(code);
      return `${run.stdout} ${run.stderr}`;
    }
    const [stuck, plan, rebootPreview, drainPreview, drained] = blocksOf(PAGE, 'text');
    const [policy = ''] = blocksOf(PAGE, 'yaml');
    const policyFile = join(labs.folder, '.config/cslb/policy.yaml');

    const login = [
      ...['--yes', '--endpoint', simulator.url],
      ...['--password-file', labs.save('password', 'sesame')],
      ...['--ca-file', labs.save('ca.pem', simulator.caCertificate)],
    ];
    expect(await type('cslb init "$PVE_NODE"', login))
      .to.include('To let 4 guests move, set `localDisks: true`')
      .and.include(policyFile)
      .and.match(/\n {2}cslb plan\n$/)
      .and.not.match(/cslb balance|containers: restart|no room/);
    expectShown(await type('cslb plan'), stuck);
    expect(await type('cslb balance'))
      .to.include('`localDisks: true`')
      .and.not.include('[y/N]');

    appendFileSync(policyFile, policy);
    expectShown(await type('cslb plan'), plan);
    expect(await type('cslb balance'))
      .to.include('Start 1 migration? [y/N]')
      .and.include('1 of 1 migration succeeded.');
    await type('cslb init "$PVE_NODE" --maintenance', login);
    await advance(60_000);

    expectShown(await type('cslb reboot --dry-run'), rebootPreview);
    expect(await type('cslb reboot')).to.include('every selected node has rebooted');
    expect(simulator.cluster.guests().filter(({ status }) => status !== 'running')).to.deep.equal([]);
    await type('cslb reboot --end');

    expectShown(await type('cslb drain pve3 --dry-run', [], 3), drainPreview);
    simulator.control.setGuestStatus(104, 'stopped');
    await advance(60_000);
    expectShown(await type('cslb drain pve3'), drained);
    expect(simulator.cluster.guests().filter(({ node }) => node === 'pve3')).to.deep.equal([]);

    home = moveToAnotherHome(home);
    await type('cslb drain --end --return');
    expect(simulator.cluster.guests().filter(({ node }) => node === 'pve3')).to.not.be.empty;

    expect([...typedCommands, ...PRACTICE_COMMANDS]).to.have.members(SHOWN_COMMANDS);
  });

  it('balances without a terminal and without output with its line for cron', async () => {
    const lab = await labs.start({ ...TWO_MOVES, users: [{ name: 'root@pam', password: 'sesame' }] });
    const { url, cluster } = lab.simulator;
    const env = { HOME: labs.folder };
    const login = ['--endpoint', url, '--ca-file', lab.env.CSLB_CA_FILE ?? ''];
    await runCslb(['init', url, ...login], { env, typed: ['sesame', 'y'] });
    const policyFile = join(labs.folder, '.config/cslb/policy.yaml');
    writeFileSync(policyFile, readFileSync(policyFile, 'utf8').replace('mode: Approve', 'mode: Automatic'));
    const [, line = ''] = /^\*\/15 \* \* \* \* cslb (.*)$/m.exec(blocksOf(PAGE, 'crontab').join()) ?? [];

    for (const _ of ['first round', 'second round']) {
      await lab.advance(900_000);
      const run = await runCslb(line.split(' '), { env, clock: lab.clock() });
      expect(run).to.deep.equal({ code: 0, stdout: '', stderr: '' });
    }
    expect(cluster.guests().filter(({ node }) => node === 'pve1')).to.have.length(4);
  });

  it('connects to the simulator with the two commands for practising', async () => {
    const files: Readonly<Record<string, string>> = {
      'examples/home-lab.yaml': labs.save('lab.yaml', SCENARIO),
      'ca.pem': join(labs.folder, 'ca.pem'),
    };
    const argumentsOf = (command: string, address: string) =>
      command
        .replaceAll(PRACTICE_ADDRESS, address)
        .split(' ')
        .slice(1)
        .map((word) => files[word] ?? word);
    const [serve = '', connect = '', ...others] = PRACTICE_COMMANDS;
    expect(others).to.deep.equal([]);
    const stop = new AbortController();
    const io = recordedIo({ signal: stop.signal });
    const served = runCommandLine(argumentsOf(serve, '127.0.0.1:0'), io, COMMANDS);
    try {
      const listening = async () => /127\.0\.0\.1:\d+/.exec(io.written.stdout + io.written.stderr)?.[0] ?? '';
      const address = await waitFor('the simulator listens', listening, Boolean);
      const env = { HOME: labs.folder };
      const connected = await runCslb(argumentsOf(connect, address), { env, typed: ['sesame', 'y'] });
      expect(connected.code, connected.stdout + connected.stderr).to.equal(0);
      expectShown((await runCslb(['plan'], { env })).stdout, blocksOf(PAGE, 'text')[0]);
    } finally {
      stop.abort();
      await served;
    }
  });
});
