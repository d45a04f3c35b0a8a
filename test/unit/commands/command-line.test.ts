import { expect } from 'chai';
import project from '../../../package.json' with { type: 'json' };
import type { CommandEntry, CommandIo, ExitCode } from '../../../src/commands/command.ts';
import { runCommandLine } from '../../../src/commands/command-line.ts';
import { KUBECTL_COMMANDS, KUBECTL_CSLB } from '../../../src/commands/kubectl/kubectl-commands.ts';
import { OperatorError } from '../../../src/lib/errors.ts';
import { recordedIo } from '../../support/commands/command-io.ts';

describe('the command line', () => {
  function entry(name: string, run: (args: readonly string[]) => Promise<ExitCode>): CommandEntry {
    return {
      name,
      summary: `does ${name}`,
      load: async () => ({ help: { usage: [`cslb ${name}`], body: [], examples: [] }, run }),
    };
  }

  const commands: readonly CommandEntry[] = [
    entry('arguments', async (args) => (args.join() === 'a,b' ? 3 : 0)),
    entry('usage', () => Promise.reject(new OperatorError('Usage', 'not so.'))),
    entry('untrusted', () => Promise.reject(new OperatorError('CertificateUntrusted', 'pin it.'))),
    entry('unreachable', () => Promise.reject(new OperatorError('Unreachable', 'pve1 does not answer.'))),
    entry('bug', () => Promise.reject(new TypeError('x is undefined'))),
  ];

  async function run(...args: readonly string[]) {
    const io = recordedIo({ onBug: () => undefined });
    const code = await runCommandLine(args, io, commands);
    return { code, ...io.written };
  }

  it('gives a command its arguments and exits with its code', async () => {
    expect(await run('arguments', 'a', 'b')).to.deep.equal({ code: 3, stdout: '', stderr: '' });
  });

  it('assumes 80 columns and 24 rows if a terminal reports no size', async () => {
    const sizes: unknown[] = [];
    const measure = {
      ...entry('measure', async () => 0),
      load: async () => ({
        help: { usage: [], body: [], examples: [] },
        run: async (_: readonly string[], io: CommandIo): Promise<ExitCode> => {
          sizes.push(io.screenSize());
          return 0;
        },
      }),
    };
    for (const size of [
      { columns: 0, rows: 0 },
      { columns: 120, rows: 50 },
    ]) {
      await runCommandLine(['measure'], { ...recordedIo(), screenSize: () => size }, [measure]);
    }
    expect(sizes).to.deep.equal([
      { columns: 80, rows: 24 },
      { columns: 120, rows: 50 },
    ]);
  });

  it('lists the commands', async () => {
    const { code, stdout } = await run('--help');
    expect(code).to.equal(0);
    expect(stdout).to.include('  arguments    does arguments\n  usage        does usage\n');
  });

  it('mentions the kubectl plugin in its help', async () => {
    expect((await run('--help')).stdout).to.include('`kubectl cslb --help`');
  });

  it('lists the commands on stderr and exits with 2 when none is named', async () => {
    const { code, stdout, stderr } = await run();
    expect({ code, stdout }).to.deep.equal({ code: 2, stdout: '' });
    expect(stderr).to.include('does arguments');
  });

  it('prints the help of a command instead of running it', async () => {
    expect(await run('bug', '--help')).to.deep.equal({ code: 0, stdout: 'Usage: cslb bug\n', stderr: '' });
    expect(await run('arguments', '--', '--help')).to.include({ code: 0, stdout: '' });
  });

  it('prints its version', async () => {
    expect((await run('--version')).stdout).to.equal(`cslb ${project.version}\n`);
    expect(await run('version')).to.deep.equal(await run('--version'));
  });

  it('rejects an unknown command with one sentence and exit code 2', async () => {
    expect(await run('balanse')).to.deep.equal({
      code: 2,
      stdout: '',
      stderr:
        "cslb: unknown command 'balanse': use one of 'arguments', 'usage', 'untrusted', 'unreachable', 'bug', or --help.\n",
    });
  });

  for (const [words, expected] of [
    ['-n lab plan', 'plan -n lab'],
    [
      '--namespace=lab --context home plan --output json',
      'plan --namespace=lab --context home --output json',
    ],
    ['-n status plan', 'plan -n status'],
    ['-A why status', 'why -A status'],
  ] as const) {
    it(`runs \`kubectl cslb ${words}\` as \`${expected}\``, async () => {
      const echoing = KUBECTL_COMMANDS.map(
        (command): CommandEntry => ({
          ...command,
          load: async () => ({
            ...(await command.load()),
            async run(args, { stdout }) {
              stdout.write([command.name, ...args].join(' '));
              return 0;
            },
          }),
        }),
      );
      const io = recordedIo();
      await runCommandLine(words.split(' '), io, echoing, KUBECTL_CSLB);
      expect(io.written).to.deep.equal({ stdout: expected, stderr: '' });
    });
  }

  it('lists the commands if none follows the options', async () => {
    const { code, stderr } = await run('-n', 'lab', 'balanse');
    expect(code).to.equal(2);
    expect(stderr).to.include("no command follows the options: use one of 'arguments', ");
  });

  it('exits with 2 if the user must act, else with 1', async () => {
    expect(await run('usage')).to.deep.equal({ code: 2, stdout: '', stderr: 'cslb: not so.\n' });
    expect(await run('untrusted')).to.deep.equal({ code: 2, stdout: '', stderr: 'cslb: pin it.\n' });
    expect(await run('unreachable')).to.deep.equal({
      code: 1,
      stdout: '',
      stderr: 'cslb: pve1 does not answer.\n',
    });
  });

  it('shows where an error comes from only with --verbose', async () => {
    for (const [name, sentence] of [
      ['bug', 'cslb: x is undefined\n'],
      ['usage', 'cslb: not so.\n'],
    ] as const) {
      const [brief, verbose] = [await run(name), await run(name, '-v')];

      expect(brief.stderr).to.include(sentence).and.not.to.include('command-line.test.ts');
      expect(verbose.stderr).to.include(sentence).and.to.include('command-line.test.ts');
      expect(verbose.code).to.equal(brief.code);
    }
  });

  it('finds --verbose among other switches', async () => {
    const options = {
      'dry-run': { short: 'd', help: '' },
      output: { short: 'o', value: 'FORM', help: '' },
    } as const;
    const load = async () => ({
      help: { usage: [], body: [], examples: [] },
      options,
      run: async (_: readonly string[], { isVerbose }: CommandIo): Promise<ExitCode> => (isVerbose ? 3 : 0),
    });
    const call = (arg: string) =>
      runCommandLine(['tell', arg], recordedIo(), [{ name: 'tell', summary: '', load }]);

    expect(await Promise.all(['-dv', '-vd', '-d', '-ov'].map(call))).to.deep.equal([3, 3, 0, 0]);
  });

  it('asks for a bug report after an unexpected error', async () => {
    expect(await run('bug'))
      .to.deep.include({ code: 1 })
      .and.to.have.property('stderr')
      .that.includes('--verbose');
  });
});
