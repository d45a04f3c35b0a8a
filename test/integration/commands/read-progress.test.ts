// @extended: It runs many variants on the simulator.

import { expect } from 'chai';
import { runCommandLine } from '../../../src/commands/command-line.ts';
import { COMMANDS } from '../../../src/commands/commands.ts';
import { recordedIo } from '../../support/commands/command-io.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { type ApiProxy, startApiProxy } from '../../support/lab/api-proxy.ts';
import { createVirtualClock } from '../../support/virtual-time/virtual-clock.ts';

const PROGRESS = /^Reading the cluster for 2 s: \d+ of \d+ requests so far\.\.\.\n$/;

describe('the progress of a command that reads a live cluster', () => {
  const labs = liveLabs();
  let proxy: ApiProxy;
  afterEach(() => proxy.close());

  /** Starts the command, and returns while the cluster withholds its list of guests. */
  async function startSlowly(args: readonly string[], isStderrTerminal = true) {
    const { simulator, env } = await labs.start();
    proxy = await startApiProxy(simulator);
    const clock = createVirtualClock(simulator.clock.now());
    const stop = new AbortController();
    const io = recordedIo({
      env: {
        ...env,
        CSLB_PROXMOX_NODE: proxy.url,
        CSLB_CA_FILE: labs.save('proxy.pem', proxy.caCertificate),
      },
      clock,
      isStderrTerminal,
      signal: stop.signal,
    });
    const held = proxy.hold('the guests', ({ path }) => path.includes('/cluster/resources'));
    const printed = Promise.withResolvers<void>();
    const write = (text: string) => {
      io.stdout.write(text);
      printed.resolve();
    };
    const ended = runCommandLine(args, { ...io, stdout: { write } }, COMMANDS);
    const { release } = await held;
    return { written: io.written, clock, release, ended, printed: printed.promise, stop };
  }

  for (const args of [
    ['plan', '-o', 'json'],
    ['check', '-o', 'json'],
    ['place', '--memory', '1Gi', '--cpus', '1', '-o', 'json'],
    ['snapshot'],
    ['balance', '--dry-run', '--output', 'json'],
  ]) {
    it(`is on stderr after two seconds of cslb ${args[0]}, and stdout stays JSON`, async () => {
      const { written, clock, release, ended } = await startSlowly(args);
      await clock.advance(1_999);
      expect(written.stderr).to.equal('');
      await clock.advance(1);
      expect(written.stderr).to.match(PROGRESS);

      await release();
      await ended;
      expect(JSON.parse(written.stdout)).to.be.an('object');
      expect(clock.nextDue(), 'a timer that would keep the process alive').to.equal(undefined);
    });
  }

  it('is shown by cslb ui until it has printed its address', async () => {
    const { written, clock, release, ended, printed, stop } = await startSlowly(['ui', '--no-browser']);
    await clock.advance(2_000);
    await release();
    await printed;
    const refresh = proxy.hold('the next reading', ({ path }) => path.includes('/cluster/resources'));
    await clock.advance(30_000);
    const held = await refresh;
    await clock.advance(4_000);
    await held.release();
    stop.abort();
    await ended;
    expect(written.stderr).to.match(PROGRESS);
  });

  for (const [situation, args, isStderrTerminal] of [
    ['stderr is no terminal, as under cron', ['plan'], false],
    ['cslb balance is told to be quiet', ['balance', '--dry-run', '--quiet'], true],
  ] as const) {
    it(`is not shown if ${situation}`, async () => {
      const { written, clock, release, ended } = await startSlowly(args, isStderrTerminal);
      await clock.advance(10_000);
      await release();
      expect(await ended).to.equal(0);
      expect(written.stderr).to.equal('');
    });
  }
});

describe('the progress of a long search for a plan', () => {
  const labs = liveLabs();

  /** Runs a command with a clock on which every look at the time takes `stepMs`. */
  async function stderrOf(args: readonly string[], stepMs: number, isStderrTerminal = true) {
    const { env, clock } = await labs.start();
    let elapsedMs = 0;
    const monotonic = () => {
      elapsedMs += stepMs;
      return elapsedMs;
    };
    const io = recordedIo({
      env,
      clock: { ...clock(() => new Promise(() => {})), monotonic },
      isStderrTerminal,
    });
    await runCommandLine([...args, '--strategy', 'Optimize'], io, COMMANDS);
    return io.written.stderr;
  }

  for (const args of [['plan'], ['balance', '--dry-run']]) {
    it(`is on a terminal during cslb ${args[0]}, but not for a quick search or in a log`, async () => {
      expect(await stderrOf(args, 2_000)).to.include('Still searching for a plan...\n');
      expect(await stderrOf(args, 0)).to.equal('');
      expect(await stderrOf(args, 2_000, false)).to.equal('');
    });
  }
});
