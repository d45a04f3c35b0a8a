// @extended: It is slow.
import { execFile } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect } from 'chai';
import type { CommandEntry } from '../../../src/commands/command.ts';
import { COMMANDS } from '../../../src/commands/commands.ts';
import { completionOf } from '../../../src/commands/completion.ts';
import { recordedIo } from '../../support/commands/command-io.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';

const run = promisify(execFile);

/** Completes the last of the words as bash does when Tab is pressed, and prints what it finds. */
const PRESS_TAB = `
source "$0"
COMP_WORDS=("$@")
COMP_CWORD=$(($# - 1))
read -r _ _ complete _ < <(complete -p "$1")
"$complete"
printf '%s\\n' "\${COMPREPLY[@]}"
`;

describe('cslb completion', () => {
  let directory: string;

  before(async () => {
    directory = await mkdtemp(join(tmpdir(), 'cslb-completion-'));
    await writeFile(join(directory, 'cslb.bash'), await scriptFor('bash'));
    await writeFile(join(directory, 'my policy.yaml'), '');
  });

  after(() => rm(directory, { recursive: true }));

  async function scriptFor(shell: string): Promise<string> {
    const { code, stdout, stderr } = await runCslb(['completion', shell]);
    expect({ code, stderr }).to.deep.equal({ code: 0, stderr: '' });
    return stdout;
  }

  async function completed(...words: readonly string[]): Promise<readonly string[]> {
    const args = ['--norc', '--noprofile', '-c', PRESS_TAB, './cslb.bash', ...words];
    const { stdout, stderr } = await run('bash', args, { cwd: directory });
    expect(stderr).to.equal('');
    return stdout.split('\n').filter((line) => line !== '');
  }

  /** Every option of every command: `plan --output`. */
  async function allOptions(): Promise<readonly string[]> {
    const found = await Promise.all(
      COMMANDS.map(async ({ name, load }) => {
        const { options = {} } = await load();
        return [...Object.keys(options), 'help', 'verbose'].map((option) => `${name} --${option}`);
      }),
    );
    return found.flat();
  }

  it('completes commands in bash', async () => {
    expect(await completed('cslb', 'pl')).to.deep.equal(['place', 'plan']);
    expect(await completed('cslb', '')).to.include.members(COMMANDS.map(({ name }) => name));
  });

  it('completes every option of every command in bash', async () => {
    const found = await Promise.all(
      COMMANDS.map(async ({ name }) =>
        (await completed('cslb', name, '--')).map((option) => `${name} ${option}`),
      ),
    );
    expect(found.flat()).to.have.members(await allOptions());
  });

  it('completes the values that an option names in bash', async () => {
    expect(await completed('cslb', 'plan', '--output', '')).to.deep.equal([
      'table',
      'json',
      'yaml',
      'markdown',
      'html',
    ]);
    expect(await completed('cslb', 'plan', '-o', 'j')).to.deep.equal(['json']);
    expect(await completed('cslb', 'plan', '--output', '=')).to.deep.equal([
      'table',
      'json',
      'yaml',
      'markdown',
      'html',
    ]);
    expect(await completed('cslb', 'plan', '--output', '=', 'y')).to.deep.equal(['yaml']);
    expect(await completed('cslb', 'completion', 'z')).to.deep.equal(['zsh']);
  });

  it('completes files only where one belongs in bash', async () => {
    expect(await completed('cslb', 'plan', '--policy', 'my')).to.deep.equal(['my policy.yaml']);
    expect(await completed('cslb', 'validate', 'my')).to.deep.equal(['my policy.yaml']);
    expect(await completed('cslb', 'plan', '--proxmox-node', 'my')).to.deep.equal([]);
    expect(await completed('cslb', 'plan', 'my')).to.deep.equal([]);
  });

  it('completes pve-cslb as `cslb balance` in bash', async () => {
    expect(await completed('pve-cslb', '--exclude-')).to.deep.equal([
      '--exclude-node',
      '--exclude-vmid',
      '--exclude-type',
    ]);
    expect(await completed('pve-cslb', '--strategy', '')).to.deep.equal(['Cslb', 'Optimize']);
    expect(await completed('pve-cslb', '-c', 'my')).to.deep.equal(['my policy.yaml']);
  });

  it('gives fish the same commands, options and values', async () => {
    const script = await scriptFor('fish');
    const commands = [...script.matchAll(/-n __fish_use_subcommand -a (\S+)/g)].map(([, name]) => name);
    const options = [...script.matchAll(/_from (\S+)' -l (\S+)/g)].map(
      ([, name, option]) => `${name} --${option}`,
    );

    expect(commands).to.deep.equal(COMMANDS.map(({ name }) => name));
    expect(options).to.have.members(await allOptions());
    expect(script)
      .to.include("_from plan' -l output -s o -r -f -a 'table json yaml markdown html' -d ")
      .and.include("_from plan' -l policy -r -F -d ")
      .and.include("complete -c pve-cslb -w 'cslb balance'\n");
  });

  it('gives zsh the same commands, options and values', async () => {
    const script = await scriptFor('zsh');
    const options = script
      .split(/^ {4}\('(?=\w+'\)$)/m)
      .slice(1)
      .flatMap((part) =>
        [...part.matchAll(/^ +'(--[\w-]+):/gm)].map(([, option]) => `${part.split("'")[0]} ${option}`),
      );

    expect(options).to.have.members(await allOptions());
    expect(script)
      .to.match(/^#compdef cslb pve-cslb\n/)
      .and.include("('plan --output'|'plan -o') compadd -- table json yaml markdown html; return")
      .and.include("('plan --policy') _files; return")
      .and.include('(pve-cslb) line=(cslb balance ');
  });

  it('takes the commands of any program, whatever their help says', async () => {
    const commands: readonly CommandEntry[] = [
      {
        name: 'why',
        summary: "tells a guest's story",
        load: async () => ({
          help: { usage: [], body: [], examples: [] },
          options: { since: { value: 'TIME', help: "not 'now' \\" } },
          run: async () => 0,
        }),
      },
    ];
    const scripts = await Promise.all(
      ['bash', 'zsh', 'fish'].map(async (shell) => {
        const io = recordedIo();
        await completionOf({ name: 'kubectl-x', commands }).run([shell], { ...io, isVerbose: false });
        return io.written.stdout;
      }),
    );

    expect(scripts[0]).to.include('complete -F _kubectl_x kubectl-x\n');
    expect(scripts[1])
      .to.include("'why:tells a guest'\\''s story'")
      .and.include("'--since:not '\\''now'\\'' \\\\'");
    expect(scripts[2]).to.include("-d 'tells a guest\\'s story'").and.include("-d 'not \\'now\\' \\\\'");
  });

  it('rejects a shell that it does not know', async () => {
    for (const args of [[], ['tcsh'], ['bash', 'zsh']]) {
      expect(await runCslb(['completion', ...args])).to.deep.equal({
        code: 2,
        stdout: '',
        stderr: 'cslb: completion needs one shell: bash, zsh or fish.\n',
      });
    }
  });
});
