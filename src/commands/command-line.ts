import project from '../../package.json' with { type: 'json' };
import type { Environment } from '../lib/environment.ts';
import { isOperatorError, messageOf, usageError } from '../lib/errors.ts';
import { buildCommit } from './build-commit.ts';
import type { Command, CommandEntry, ExitCode, ProcessIo } from './command.ts';
import { completeWords, namedOptions, optionAwaitingValue } from './completion/complete-words.ts';
import { definitionLines, helpSections, helpWidth, usageLines } from './help.ts';
import { type OptionTable, withHome } from './option-table.ts';
import { screenSizeOf } from './terminal/live-screen.ts';
import { paragraphs, printable, wrapText } from './terminal/table.ts';
import { BUG_NOTICE } from './terminal/terminal-logger.ts';

/** The name and purpose of a program with subcommands. */
export interface Program {
  readonly name: string;
  readonly purpose: string;
  /** The last paragraph of the help. */
  readonly seeAlso?: string;
}

export const CSLB: Program = {
  name: 'cslb',
  purpose: 'keeps Proxmox VE clusters balanced',
  seeAlso: 'To set up and control the operator in Kubernetes, see `kubectl cslb --help`.',
};

/** The hidden subcommand that prints completions. It has Cobra's name, which other tools expect of a plugin. */
export const COMPLETE_COMMAND = '__complete';

/** Runs the subcommand that the arguments name. Never throws. */
export async function runCommandLine(
  args: readonly string[],
  io: ProcessIo,
  commands: readonly CommandEntry[],
  program = CSLB,
): Promise<ExitCode> {
  const [name, ...rest] = args;
  let isVerbose = hasFlag(rest, '--verbose', '-v');
  try {
    if (name === undefined) {
      io.stderr.write(overview(program, commands, helpWidth(io)));
      return 2;
    }
    if (name === 'help' && commands.some((each) => each.name === rest[0]))
      return await runCommandLine([...rest, '--help'], io, commands, program);
    if (name === '--help' || name === '-h' || name === 'help') {
      io.stdout.write(overview(program, commands, helpWidth(io)));
      return 0;
    }
    if (name === '--version' || name === 'version') {
      io.stdout.write(`cslb ${project.version}\n`);
      if (isVerbose) io.stdout.write(`commit ${buildCommit()}\n`);
      return 0;
    }
    if (name === COMPLETE_COMMAND) {
      io.stdout.write(await completeWords(rest, commands));
      return 0;
    }
    if (name.startsWith('-'))
      return await runCommandLine(await withCommandFirst(args, commands), io, commands, program);
    const command = await find(name, commands).load();
    if (hasFlag(rest, '--help', '-h')) {
      io.stdout.write(paragraphs(helpSections(command.help, helpWidth(io))));
      return 0;
    }
    isVerbose ||= hasCombinedVerboseFlag(rest, command.options);
    return await command.run(withHomePaths(rest, command, io.env), {
      ...io,
      isVerbose,
      screenSize: () => screenSizeOf(io.screenSize()),
    });
  } catch (error) {
    io.stderr.write(`${program.name}: ${printable(messageOf(error))}\n`);
    if (isVerbose && error instanceof Error) io.stderr.write(`${error.stack}\n`);
    // Exit with 2 if a retry cannot succeed until the user fixes something (error actions `User` and
    // `Stall`).
    if (isOperatorError(error)) return error.action === 'User' || error.action === 'Stall' ? 2 : 1;
    if (!isVerbose) io.stderr.write(BUG_NOTICE);
    return 1;
  }
}

function find(name: string, commands: readonly CommandEntry[]): CommandEntry {
  const command = commands.find((candidate) => candidate.name === name);
  if (command) return command;
  throw usageError(`unknown command '${name}': ${listCommands(commands)}`);
}

/** Moves the subcommand ahead of the options that precede it, as in `-n lab plan`. An option's value is no subcommand. */
async function withCommandFirst(
  args: readonly string[],
  commands: readonly CommandEntry[],
): Promise<readonly string[]> {
  for (const [place, word] of args.entries()) {
    const command = commands.find(({ name }) => name === word);
    if (!command) continue;
    const options = namedOptions((await command.load()).options);
    if (!optionAwaitingValue(options, args[place - 1] ?? '')) return [word, ...args.toSpliced(place, 1)];
  }
  throw usageError(`no command follows the options: ${listCommands(commands)}`);
}

function listCommands(commands: readonly CommandEntry[]): string {
  return `use one of ${commands.map(({ name }) => `'${name}'`).join(', ')}, or --help.`;
}

/** Expands `~` in the arguments that are paths. */
function withHomePaths(
  args: readonly string[],
  { options, operand = {} }: Command,
  env: Environment,
): readonly string[] {
  const named = namedOptions(options);
  return args.map((arg, at) => {
    const [, flag, sign, joined = ''] = /^(--[\w-]+(?==)|-\w(?=~))(=?)(.*)$/.exec(arg) ?? [];
    if (flag === undefined)
      return withHome(arg, optionAwaitingValue(named, args[at - 1] ?? '') ?? operand, env);
    return `${flag}${sign}${withHome(joined, optionAwaitingValue(named, flag) ?? {}, env)}`;
  });
}

function hasFlag(args: readonly string[], ...spellings: readonly string[]): boolean {
  const end = args.indexOf('--');
  const options = end < 0 ? args : args.slice(0, end);
  return spellings.some((spelling) => options.includes(spelling));
}

/** Whether an argument combines `-v` with other short flags, as in `-dv`. */
function hasCombinedVerboseFlag(args: readonly string[], options: OptionTable = {}): boolean {
  const switches = Object.values(options).map(({ value, short = '' }) => (value === undefined ? short : ''));
  return args.some((arg) => new RegExp(`^-[${switches.join('')}]*v`).test(arg));
}

function overview(
  { name: program, purpose, seeAlso }: Program,
  commands: readonly CommandEntry[],
  width: number,
): string {
  const summaries = commands.map(({ name, summary }) => [name, summary] as const);
  const hints =
    `\`${program} COMMAND --help\` describes a command. \`${program} --version\` prints the version, and with --verbose the commit. ` +
    'With --verbose, a command also prints its requests and the stack trace of an error.';
  return paragraphs([
    wrapText(`${program} ${purpose}.`, width),
    usageLines([`${program} COMMAND [OPTIONS]`], width),
    ['Commands:', ...definitionLines(summaries, width)],
    wrapText(hints, width),
    seeAlso === undefined ? [] : wrapText(seeAlso, width),
  ]);
}
