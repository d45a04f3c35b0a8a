// @extended: It is slow.
import { execFile, spawnSync } from 'node:child_process';
import { mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect } from 'chai';
import { COMMANDS } from '../../../src/commands/commands.ts';
import { builtMain } from '../../support/commands/built-program.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const run = promisify(execFile);

/** Zsh completes only in a terminal, so a second zsh runs in one, and prints each candidate that it is offered. */
const ZSH_SETUP = `
PROMPT=''
autoload -U compinit && compinit -u -D
source ./cslb.zsh
compadd() {
  if (( \${@[(I)-[ADO]]} )); then builtin compadd "$@"; return; fi
  local -a found
  builtin compadd -O found "$@"
  print -rl -- '' "candidate:"\${^found}
}
finish() { _main_complete; print -l '' finished }
zle -C finish complete-word finish
bindkey '^I' finish
`;

/** For each shell, the arguments that complete a line as the Tab key does, and print the candidates. */
const PRESS_TAB: Readonly<Record<string, (line: string) => readonly string[]>> = {
  bash: (line) => [
    '--norc',
    '-c',
    `source ./cslb.bash; COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); read -r _ _ complete _ < <(complete -p "$1"); "$complete"; printf '%s\\n' "\${COMPREPLY[@]}"`,
    'bash',
    ...line.split(/ |(?==)|(?<==)/),
  ],
  zsh: (line) => [
    '-fc',
    `zmodload zsh/zpty; zpty z zsh -fi; zpty -w z source ./setup.zsh; zpty -wn z "$1"$'\\t'; zpty -r z text '*finished*'; zpty -d z; print -r -- $text | sed -n 's/\\r//; s/^candidate://p'`,
    'zsh',
    line,
  ],
  fish: (line) => [
    '--no-config',
    '-c',
    `source ./cslb.fish; complete -C $argv[1] | string replace -r '^--[^=\\t]+=' '' | string replace -r '\\t.*' ''; true`,
    line,
  ],
};

const CASES: readonly (readonly [line: string, candidates: readonly string[]])[] = [
  ['cslb pl', ['place', 'plan']],
  ['cslb plan --str', ['--strategy', '--strict']],
  ['cslb plan --output ', ['table', 'json', 'yaml', 'markdown', 'html']],
  ['cslb plan --output=', ['table', 'json', 'yaml', 'markdown', 'html']],
  ['cslb plan --output=y', ['yaml']],
  ['cslb plan -o j', ['json']],
  ['cslb completion z', ['zsh']],
  ['cslb plan --policy my', ['my policy.yaml']],
  ['cslb plan --policy=my', ['my policy.yaml']],
  ['cslb validate my', ['my policy.yaml']],
  ['cslb plan --proxmox-node my', []],
  ['cslb plan my', []],
  ['pve-cslb --exclude-', ['--exclude-node', '--exclude-vmid', '--exclude-type']],
  ['pve-cslb -c my', ['my policy.yaml']],
];

describe('cslb completion', () => {
  let directory: string;

  before(async () => {
    directory = await mkdtemp(join(tmpdir(), 'cslb-completion-'));
    const bin = join(directory, 'bin');
    await mkdir(bin);
    await writeFile(
      join(bin, 'cslb'),
      `#!/bin/sh\nexec '${process.execPath}' '${await builtMain()}' "$@"\n`,
      {
        mode: 0o755,
      },
    );
    await symlink('cslb', join(bin, 'pve-cslb'));
    for (const shell of Object.keys(PRESS_TAB))
      await writeFile(join(directory, `cslb.${shell}`), (await runCslb(['completion', shell])).stdout);
    await writeFile(join(directory, 'setup.zsh'), ZSH_SETUP);
    await writeFile(join(directory, 'my policy.yaml'), '');
  });

  after(() => rm(directory, { recursive: true }));

  for (const [shell, pressTab] of Object.entries(PRESS_TAB)) {
    describe(`in ${shell}`, () => {
      before(function () {
        if (spawnSync(shell, ['--version']).error) this.skip();
      });

      for (const [line, candidates] of CASES) {
        // The program finds the candidates. Each shell has its own way with `=`, with file names and with no candidates.
        const runsInCi = shell === 'bash' || /=y|policy.my|plan my|--exclude-/.test(line);
        it(`offers ${candidates.join(', ') || 'nothing'} for \`${line}\`${searchUnless(runsInCi)}`, async () => {
          const env = { HOME: directory, PATH: `${join(directory, 'bin')}:${process.env.PATH}` };
          const { stdout, stderr } = await run(shell, pressTab(line), { cwd: directory, env });
          const offered = new Set(stdout.replaceAll('\\ ', ' ').split('\n').filter(Boolean));
          expect(stderr).to.equal('');
          expect([...offered]).to.have.members([...candidates]);
        });
      }
    });
  }

  it('offers every option of every command', async () => {
    for (const { name, load } of COMMANDS) {
      const { options = {} } = await load();
      const { stdout } = await runCslb(['__complete', name, '--']);
      const expected = [...Object.keys(options), 'help', 'verbose'].map((option) => `--${option}`);
      expect(stdout.match(/^--[^\t]+/gm), name).to.have.members(expected);
    }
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
