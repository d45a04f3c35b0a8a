// @extended: It is slow.

import { once } from 'node:events';
import { expect } from 'chai';
import { systemClock } from '../../../src/lib/clock.ts';
import { builtProgram } from '../../support/commands/cslb-program.ts';
import { type LiveLab, liveLabs } from '../../support/commands/live-lab.ts';
import { skipWithoutScript, spawnInTerminal } from '../../support/commands/pseudo-terminal.ts';
import { type CslbRun, runCslb } from '../../support/commands/run-cslb.ts';
import { openTerminal, type TestTerminal } from '../../support/commands/terminal.ts';
import { waitFor } from '../../support/processes/wait-for.ts';

const ARGS = ['balance', '--tolerance', '0.3'];
/** Makes migrations last ten minutes, which is enough even on a slow machine. */
const SLOW_MIGRATIONS = { speed: 20, migrationBandwidth: '1Mi' };
const ESCAPE = '\u001b';
const COLOUR = new RegExp(`${ESCAPE}\\[3\\dm`);

describe('cslb balance on a terminal', () => {
  const labs = liveLabs();

  /** @param onSleep is called before time passes in the cluster */
  function run(
    { env, advance, clock }: LiveLab,
    terminal: TestTerminal,
    args: readonly string[] = ARGS,
    onSleep: () => Promise<void> = async () => undefined,
  ): Promise<CslbRun> {
    const sleep = async (milliseconds: number) => {
      await onSleep();
      await advance(milliseconds);
    };
    return runCslb(args, { env, terminal, clock: clock(sleep) });
  }

  it('keeps one table of the migrations up to date, with the load of their nodes', async () => {
    const lab = await labs.start();
    const terminal = openTerminal({ columns: 90, rows: 30 });
    const seen: string[] = [];
    const { code, stderr } = await run(lab, terminal, ARGS, async () => {
      seen.push((await terminal.lines()).join('\n'));
    });
    const last = await terminal.lines();

    expect({ code, stderr }).to.deep.equal({ code: 0, stderr: '' });
    const running = seen.filter((screen) =>
      /^qemu\/101 +db-1 +pve1 → pve3 .* \d+% +\d+m?\d*s$/m.test(screen),
    );
    expect(running).to.have.length.greaterThan(1);
    for (const screen of running) {
      expect(screen.match(/^GUEST .* STATE/gm)).to.have.lengthOf(1);
      expect(screen)
        .to.match(/^pve1 +Source +█/m)
        .and.to.match(/^pve3 +Target/m);
    }
    expect(last.slice(-4).join('\n')).to.match(
      /^\nGUEST .*\nqemu\/101 +db-1 +pve1 → pve3 .* Succeeded +\S+s\n1 of 1 migration succeeded\.$/,
    );
  });

  it('has no colours if they are disabled', async () => {
    for (const [args, env] of [
      [[...ARGS, '--no-color'], {}],
      [ARGS, { NO_COLOR: '1' }],
    ] as const) {
      const lab = await labs.start();
      const { stdout } = await run({ ...lab, env: { ...lab.env, ...env } }, openTerminal(), args);
      expect(stdout).to.include('GUEST').and.not.match(COLOUR);
    }
    expect((await run(await labs.start(), openTerminal())).stdout).to.match(COLOUR);
  });

  it('draws nothing for a script, a log or a quiet run', async () => {
    for (const [args, env, stdout] of [
      [['--quiet'], {}, /^$/],
      [['--output', 'json'], {}, /^\{/],
      [['--verbose'], {}, /db-1' pve1 → pve3: started\n/],
      [[], { TERM: 'dumb' }, /db-1' pve1 → pve3: started\n/],
    ] as const) {
      const lab = await labs.start();
      const result = await run({ ...lab, env: { ...lab.env, ...env } }, openTerminal(), [...ARGS, ...args]);
      expect(result.code).to.equal(0);
      expect(result.stdout).to.match(stdout);
      expect(result.stdout + result.stderr).not.to.include(ESCAPE);
    }
  });

  it('fits any terminal', async () => {
    for (const size of [
      { columns: 40, rows: 6 },
      { columns: 60, rows: 12 },
    ]) {
      const terminal = openTerminal(size);
      await run(await labs.start(), terminal, ARGS, async () => {
        // The plan's own table has no states, and is printed once above the live one.
        const table = (await terminal.lines()).filter((line) =>
          /^(GUEST .* STATE|qemu\/101 .*(\d+%|Waiting|Pending|Running|Succeeded))/.test(line),
        );
        expect(table).to.have.lengthOf.at.most(2);
      });
      expect((await terminal.lines()).at(-2)).to.match(/^qemu\/101 .*pve1 → pve3 .*Succeeded +\S+s$/);
    }
  });

  it('ends on Ctrl-C with the table and the cursor in place', async function () {
    skipWithoutScript(this);
    const { simulator, env } = await labs.start(SLOW_MIGRATIONS, { clock: systemClock });
    await simulator.clock.sleep(60_000);
    const terminal = openTerminal({ columns: 90, rows: 30 });
    const program = await builtProgram();
    const command = [program.binary, ...program.args, ...ARGS].map((word) => `'${word}'`).join(' ');
    const typed = spawnInTerminal(`stty cols 90 rows 30; exec ${command}`, {
      ...program.environment,
      ...env,
      TERM: 'xterm-256color',
      SHELL: '/bin/sh',
    });
    const closed = once(typed, 'close');
    typed.stdout.setEncoding('utf8').on('data', (text: string) => terminal.write(text));
    await waitFor(
      'a migration that makes progress',
      async () => (await terminal.lines()).join('\n'),
      (screen) => /db-1 .* \d+% /.test(screen),
    );
    typed.stdin.write('\u0003');
    const [code] = await closed;
    const lines = await terminal.lines();

    expect(code).to.equal(1);
    expect(lines.slice(-3).join('\n')).to.match(
      /^qemu\/101 .* \d+% +\d+s\ncslb: 1 migration goes on, and the next run follows it\.\ncslb: Received SIGINT\.$/,
    );
    expect(terminal.isCursorVisible()).to.equal(true);
  });
});
