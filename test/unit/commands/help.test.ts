import { execFileSync } from 'node:child_process';
import { expect } from 'chai';
import { CSLB, runCommandLine } from '../../../src/commands/command-line.ts';
import { COMMANDS } from '../../../src/commands/commands.ts';
import { KUBECTL_COMMANDS, KUBECTL_CSLB } from '../../../src/commands/kubectl/kubectl-commands.ts';
import { recordedIo } from '../../support/commands/command-io.ts';

interface Screen {
  /** The terminal's width. Undefined if the output goes to a pipe. */
  readonly columns?: number;
  readonly env?: Readonly<Record<string, string>>;
}

const PROGRAMS = [
  [CSLB, COMMANDS],
  [KUBECTL_CSLB, KUBECTL_COMMANDS],
] as const;

async function helpOf([program, commands]: (typeof PROGRAMS)[number], args: string[], screen: Screen = {}) {
  const { columns, env = {} } = screen;
  const io = recordedIo({ env, isTerminal: columns !== undefined });
  const screenSize = () => ({ columns: columns ?? 0, rows: 24 });
  expect(await runCommandLine(args, { ...io, screenSize }, commands, program)).to.equal(0);
  return io.written.stdout;
}

/** Returns the help of both programs and of all their commands. */
async function allHelp(screen: Screen): Promise<readonly string[]> {
  const texts = PROGRAMS.flatMap((program) =>
    [[], ...program[1].map(({ name }) => [name])].map((words) =>
      helpOf(program, [...words, '--help'], screen),
    ),
  );
  return Promise.all(texts);
}

async function longestLine(screen: Screen): Promise<string> {
  // A web address is never split.
  const lines = (await allHelp(screen))
    .flatMap((text) => text.split('\n'))
    .filter((line) => !/^https:\S+$/.test(line));
  return lines.reduce((longest, line) => (line.length > longest.length ? line : longest));
}

/** Returns the arguments that a shell finds in each example. No example is run. */
async function exampleArguments(screen: Screen): Promise<string> {
  const examples = (await allHelp(screen)).map((text) => text.split('\nExamples:\n')[1] ?? '').join('');
  const script = examples
    .split(/(?<!\\)\n/)
    .map((command) => `printf '[%s]' ${command.replace(/[|>]/g, "'$&'")}; echo`)
    .join('\n');
  return execFileSync('/bin/sh', ['-c', script], { encoding: 'utf8', env: { HOME: '/home/me' } });
}

describe('the help of cslb and kubectl cslb', () => {
  const widths: readonly (readonly [string, Screen, number])[] = [
    ['in a pipe', {}, 80],
    ['on a standard terminal', { columns: 80 }, 80],
    ['on a narrow terminal', { columns: 52 }, 52],
    ['on a wide terminal', { columns: 100 }, 100],
    ['on a very wide terminal', { columns: 300 }, 120],
    ['on a terminal that reports no size', { columns: 0 }, 80],
    ['in a pipe with COLUMNS=60', { env: { COLUMNS: '60' } }, 60],
    ['on a wide terminal with COLUMNS=60', { columns: 100, env: { COLUMNS: '60' } }, 60],
    ['if COLUMNS is not a width', { env: { COLUMNS: '-5' } }, 80],
  ];
  for (const [situation, screen, width] of widths) {
    it(`fills ${width} columns ${situation}`, async () => {
      expect(await longestLine(screen)).to.have.length.within(width - 3, width);
    });
  }

  it('has the same words at every width, even on a terminal of one column', async () => {
    const wordsAt = async (columns: number) =>
      (await allHelp({ columns })).join('').replaceAll(' \\\n', ' ').split(/\s+/);
    for (const columns of [1, 40, 80]) expect(await wordsAt(columns)).to.deep.equal(await wordsAt(120));
  });

  it('gives a shell the same arguments for an example at every width', async () => {
    const wide = await exampleArguments({ columns: 120 });
    expect(wide).to.include('[--before-reboot][ssh root@$CSLB_NODE apt-get -y dist-upgrade]');
    for (const columns of [20, 40, 80]) expect(await exampleArguments({ columns })).to.equal(wide);
  });

  it('lists every option that a command accepts', async () => {
    for (const program of PROGRAMS) {
      for (const { name, load } of program[1]) {
        const listed = (await helpOf(program, [name, '--help'])).match(/(?<=^ {2}(-\w, )?--)[\w-]+/gm) ?? [];
        expect(listed, name).to.include.members(Object.keys((await load()).options ?? {}));
      }
    }
  });

  it('names no file of the repository by its path, because the packages lack those files', async () => {
    const words = (await allHelp({})).join(' ').split(/\s+/);
    expect(words.filter((word) => /^\W*(docs|examples|helm|simulator|crds)\//.test(word))).to.deep.equal([]);
  });

  for (const program of PROGRAMS) {
    it(`says which ties --yes breaks in a reboot, but not in a drain, for ${program[0].name}`, async () => {
      const textOf = async (command: string) =>
        (await helpOf(program, [command, '--help'])).replace(/\s+/g, ' ');
      const reboot = await textOf('reboot');
      const drain = await textOf('drain');
      expect(reboot).to.include('Tied guests move without a flag, except for CpuVendor and OlderRelease');
      expect(reboot).to.include('a guest that goes down because its disks may not be copied');
      expect(drain).to.include('so do disk copies and harmful ties that the policy does not allow');
      expect(drain).not.to.include('without a flag');
    });
  }

  it('says that init --maintenance is also for drains', async () => {
    for (const program of PROGRAMS)
      expect(await helpOf(program, ['init', '--help'])).to.match(/--maintenance +also grant [^-]*drains/);
  });

  it('describes a command after `help COMMAND`, as kubectl does', async () => {
    expect(await helpOf(PROGRAMS[1], ['help', 'why'])).to.match(/^Usage: kubectl cslb why /);
  });
});
