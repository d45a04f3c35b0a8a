import { usageError } from '../lib/errors.ts';
import type { Command } from './command.ts';
import { bashCompletion } from './completion/bash-completion.ts';
import { type CompletedProgram, loadCompletionSpec } from './completion/completed-program.ts';
import { fishCompletion } from './completion/fish-completion.ts';
import { zshCompletion } from './completion/zsh-completion.ts';
import { parseOptions } from './option-table.ts';

const SHELLS = new Map([
  ['bash', bashCompletion],
  ['zsh', zshCompletion],
  ['fish', fishCompletion],
]);

/** Returns a program's `completion` command. */
export function completionOf(program: CompletedProgram): Command {
  const { name, aliases = {} } = program;
  const programs = [name, ...Object.keys(aliases)].join(' and ');
  return {
    help: {
      usage: [`${name} completion bash|zsh|fish`],
      body: [
        `Prints a shell completion script for ${programs}: commands, options, their values, and files. ` +
          'Regenerate it after each update.',
      ],
      examples: [
        `${name} completion bash > /etc/bash_completion.d/${name}`,
        `${name} completion zsh > /usr/local/share/zsh/site-functions/_${name}`,
        `${name} completion fish > ~/.config/fish/conf.d/${name}.fish`,
      ],
    },
    operand: { value: 'SHELL', choices: [...SHELLS.keys()] },
    async run(args, io) {
      const { positionals } = parseOptions(args, {}, { allowPositionals: true });
      const [shell, ...more] = positionals;
      const script = SHELLS.get(shell ?? '');
      if (script === undefined || more.length > 0) {
        throw usageError('completion needs one shell: bash, zsh or fish.');
      }
      io.stdout.write(script(await loadCompletionSpec(program)));
      return 0;
    },
  };
}
