import type { Clock } from '../lib/clock.ts';
import type { Environment } from '../lib/environment.ts';
import type { FileLimit } from '../lib/limited-file.ts';
import type { ShellResult } from '../lib/run-shell.ts';
import type { ProxmoxClient, ProxmoxClientOptions } from '../proxmox/client/client.ts';
import type { Option, OptionTable } from './option-table.ts';

/**
 * The exit code: 0 for success, 2 for wrong usage or invalid input, 3 if the result needs attention, 4 for
 * warnings that the user wants to fail on, and 1 for any other error.
 */
export type ExitCode = 0 | 1 | 2 | 3 | 4;

/** The process that `cslb` runs in. */
export interface ProcessIo {
  readonly clock: Clock;
  /** Opens the client of the `https` backend. Defaults to `createProxmoxClient`. */
  readonly openProxmox?: (options: ProxmoxClientOptions) => ProxmoxClient;
  readonly stdout: TextSink;
  readonly stderr: TextSink;
  readonly env: Environment;
  /** Whether stdout is a terminal. Colours and live output are used only on a terminal. */
  readonly isTerminal: boolean;
  /** Whether stderr is a terminal. It shows progress then, even if stdout goes to a file or a pipe. */
  readonly isStderrTerminal: boolean;
  /** Whether a person can see a question and answer it: stdin and stderr are terminals. */
  readonly canPrompt: boolean;
  /** Returns the terminal size. Commands get 80 columns and 24 rows if the size is unknown. */
  screenSize(): { readonly columns: number; readonly rows: number };
  /** Rejects as soon as the input exceeds the limit. */
  readStdin(limit: FileLimit): Promise<string>;
  /**
   * Prompts for a line of input. The input is hidden unless `echo` is set. Returns undefined if stdin is not
   * a terminal. With `dropsEarlierKeys`, nothing that was typed before the question counts as its answer.
   */
  prompt(
    question: string,
    options?: { readonly echo: boolean; readonly dropsEarlierKeys?: boolean },
  ): Promise<string | undefined>;
  /**
   * Returns a signal that SIGINT, SIGTERM or SIGHUP aborts. A later SIGINT or SIGTERM exits immediately.
   * Only long-running commands may call this method, because it replaces the default signal handlers.
   */
  stopSignal(): AbortSignal;
  /** A sentence that says when `stopSignal` aborts, if a host such as the demo decides that. */
  readonly stopHint?: string;
  /**
   * Runs a user's shell command with our stdin, stdout and stderr. Ctrl-C ends neither the command nor this
   * process meanwhile, but still aborts the `stopSignal`.
   */
  runShell(command: string, env: Environment): Promise<ShellResult>;
  /** Calls `report` with an uncaught error, just before the process exits with code 1. */
  beforeCrash(report: (error: unknown, origin: string) => void): void;
}

/** The process I/O that is passed to a command. Tests pass a fake. */
export interface CommandIo extends ProcessIo {
  /** Whether `--verbose` was given. Every command accepts this flag. */
  readonly isVerbose: boolean;
}

export interface TextSink {
  write(text: string): void;
}

/** A command's positional argument. */
export type Operand = Pick<Option, 'value' | 'choices'>;

/** What a command says about itself. `--help` and the manual pages each lay it out in their own way. */
export interface Help {
  /** The ways to call the command, such as `cslb drain NODE [OPTIONS]`. */
  readonly usage: readonly string[];
  /** Paragraphs, each without line breaks, and lists of options. */
  readonly body: readonly (string | OptionGroup)[];
  /** Shell commands, each without line breaks. */
  readonly examples: readonly string[];
}

export interface OptionGroup {
  readonly title: string;
  readonly options: OptionTable;
}

export interface Command {
  /** Printed by `cslb NAME --help`. */
  readonly help: Help;
  /** All options, for the documentation and for completion. */
  readonly options?: OptionTable;
  /** The positional argument, for shell completion. */
  readonly operand?: Operand;
  /**
   * Runs the command. The message of a thrown `OperatorError` goes to stderr. The exit code is then 2 if the
   * user must act, and 1 otherwise.
   */
  run(args: readonly string[], io: CommandIo): Promise<ExitCode>;
}

export interface CommandEntry {
  readonly name: string;
  /** One line for `cslb --help`. */
  readonly summary: string;
  /** Loads the command lazily, so that a small command does not pay for the imports of a large one. */
  load(): Promise<Command>;
}

/** Converts a map of commands into a list, preserving the order. */
export function commandEntries(commands: Readonly<Record<string, Omit<CommandEntry, 'name'>>>) {
  return Object.entries(commands).map(([name, command]) => ({ name, ...command }));
}
