// @extended: It is slow.

import { expect } from 'chai';
import { KUBECTL_COMMANDS } from '../../src/commands/kubectl/kubectl-commands.ts';
import { openPluginShell, type PluginShell } from '../support/commands/kubectl-plugin.ts';

const FILES = ':0';
const NO_FILES = ':4';

describe('the completion of kubectl cslb', () => {
  let shell: PluginShell;
  before(async () => {
    shell = await openPluginShell('/nonexistent/kubeconfig');
  });
  after(() => shell.close());

  /** Asks kubectl as its shell scripts do, and returns the candidates and then the directive. */
  async function complete(words: string): Promise<readonly string[]> {
    const { stdout, stderr } = await shell.run(`kubectl __complete cslb ${words}`);
    // kubectl itself logs these lines, which its scripts discard.
    expect(stderr.replace(/^(\[Debug\] |Completion ended ).*\n/gm, '')).to.equal('');
    return stdout.match(/^[^\t\n]+/gm) ?? [];
  }

  const cases: readonly (readonly [string, string, readonly string[]])[] = [
    ['all commands', "''", [...KUBECTL_COMMANDS.map(({ name }) => name), NO_FILES]],
    ['the commands that begin so', 're', ['reboot', 'resume', NO_FILES]],
    ["the program's flags", '--', ['--help', '--version', NO_FILES]],
    ["a command's flags", 'reboot pve1 --re', ['--restart-containers', '--return', NO_FILES]],
    ['a flag, and not the help,', 'status --help --w', ['--watch', NO_FILES]],
    ["a flag's values", "status --output ''", ['text', 'json', NO_FILES]],
    ["a short flag's values", 'status -Ao j', ['json', NO_FILES]],
    ['the value alone', 'init --proxmox-backend=s', ['ssh', NO_FILES]],
    ['a flag', 'status -ndemo --w', ['--watch', NO_FILES]],
    ['files', "why --kubeconfig ''", [FILES]],
    ['files', 'init --ca-file=pve', [FILES]],
    ['nothing', "status --namespace ''", [NO_FILES]],
    ['nothing', 'status --watch=', [NO_FILES]],
    ['nothing', 'why -- --', [NO_FILES]],
    ['nothing', "unknown ''", [NO_FILES]],
  ];
  for (const [offer, words, expected] of cases) {
    it(`offers ${offer} for \`${words}\``, async () => {
      expect(await complete(words)).to.have.members([...expected]);
    });
  }

  it('describes each candidate, also when it is asked through the plugin itself', async () => {
    const { stdout } = await shell.run('kubectl cslb __complete hist');
    expect(stdout).to.equal('history\tlists finished migrations\n:4\n');
  });
});
