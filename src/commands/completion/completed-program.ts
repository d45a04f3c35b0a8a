import type { CommandEntry, Operand } from '../command.ts';
import { type Option, type OptionTable, takesPath } from '../option-table.ts';

/** A program that takes a command as its first argument. */
export interface CompletedProgram {
  readonly name: string;
  readonly commands: readonly CommandEntry[];
  /** Maps alternative executable names to subcommands. For example, `pve-cslb` runs `balance`. */
  readonly aliases?: Readonly<Record<string, string>>;
}

export type CompletionSpec = Awaited<ReturnType<typeof loadCompletionSpec>>;
export type CommandCompletionSpec = CompletionSpec['commands'][number];

/** The script fragments with which a shell completes each kind of value. */
export interface ValueScripts {
  readonly files: string;
  /** Completes one of a fixed list of words. */
  readonly words: (words: string) => string;
  /** Completes nothing, for free-form values. */
  readonly any: string;
}

/** The options that `runCommandLine` adds to every command. */
const COMMON_OPTIONS: OptionTable = {
  help: { short: 'h', help: 'describe the command' },
  verbose: { short: 'v', help: 'print details, all requests, and where an error comes from' },
};

/** Loads all commands of a program, with the options and operands that a shell can complete. */
export async function loadCompletionSpec({ name, commands, aliases = {} }: CompletedProgram) {
  return { name, aliases, commands: await Promise.all(commands.map(loadCommandSpec)) };
}

/** Loads what can be completed after one command. The shell scripts and kubectl both work from this. */
export async function loadCommandSpec({ name, summary, load }: CommandEntry) {
  const { options, operand } = await load();
  const all = Object.entries<Option>({ ...options, ...COMMON_OPTIONS });
  return { name, summary, operand, options: all.map(([option, about]) => ({ ...about, name: option })) };
}

export function valueScript(operand: Operand = {}, { files, words, any }: ValueScripts): string {
  if (operand.choices !== undefined) return words(operand.choices.join(' '));
  return takesPath(operand) ? files : any;
}

/** Returns the shell patterns for each option that takes a value: `'plan --output'`, `'plan -o'`. */
export function valuePatterns({ name: command, options }: CommandCompletionSpec) {
  return options
    .filter(({ value }) => value !== undefined)
    .map((option) => {
      const spellings = [`--${option.name}`, ...(option.short === undefined ? [] : [`-${option.short}`])];
      return { option, patterns: spellings.map((spelling) => `'${command} ${spelling}'`) };
    });
}

/** Returns the name of a program's completion function, such as `_kubectl_cslb`. */
export function completionFunctionName(program: string): string {
  return `_${program.replace(/\W/g, '_')}`;
}
