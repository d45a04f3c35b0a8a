import type { CommandIo } from '../../../src/commands/command.ts';
import { BUG_NOTICE } from '../../../src/commands/terminal/terminal-logger.ts';
import { type Clock, systemClock } from '../../../src/lib/clock.ts';
import { shellResult, startShell } from '../../../src/lib/run-shell.ts';
import { createProxmoxClient } from '../../../src/proxmox/client/client.ts';
import { createDirectTransport } from '../simulator/direct-reads.ts';
import { commandClock } from '../virtual-time/command-clock.ts';
import { createLeapingClock } from '../virtual-time/leaping-clock.ts';
import { createBugAlarm } from './bugs.ts';
import type { TestTerminal } from './terminal.ts';

export interface RecordedIo extends CommandIo {
  /** What was written so far. */
  readonly written: { readonly stdout: string; readonly stderr: string };
}

export interface RecordedIoOptions {
  readonly stdin?: string;
  /** The input for a password prompt. Undefined simulates a non-interactive run. */
  readonly secret?: string;
  /** The lines typed at successive prompts. They take precedence over `secret`. */
  readonly typed?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  readonly isTerminal?: boolean;
  readonly isStderrTerminal?: boolean;
  /** The terminal that receives stdout and stderr. */
  readonly terminal?: TestTerminal;
  readonly signal?: AbortSignal;
  /** Defaults to the system clock. */
  readonly clock?: Clock;
  /** Called if the command says that it has met a bug. By default, the test fails. */
  readonly onBug?: (bug: unknown) => void;
}

/** The process as a command under test sees it. */
export function recordedIo(options: RecordedIoOptions = {}): RecordedIo {
  const written = { stdout: '', stderr: '' };
  const { onBug = createBugAlarm() } = options;
  const typed = [...(options.typed ?? [])];
  return {
    written,
    stdout: {
      write: (text) => {
        written.stdout += text;
        options.terminal?.write(text);
      },
    },
    stderr: {
      write: (text) => {
        written.stderr += text;
        options.terminal?.write(text);
        if (text === BUG_NOTICE) onBug(new Error(written.stderr));
      },
    },
    clock: options.clock ?? systemClock,
    openProxmox(connection) {
      // The pauses between a read's retries take neither real time nor the cluster's.
      const time = createLeapingClock(1);
      return createProxmoxClient(
        { ...connection, clock: commandClock(time, async (pauseMs) => time.leap(pauseMs)) },
        createDirectTransport,
      );
    },
    env: { TZ: 'UTC', ...options.env },
    isTerminal: options.isTerminal ?? options.terminal !== undefined,
    isStderrTerminal: options.isStderrTerminal ?? false,
    canPrompt: options.typed !== undefined || options.secret !== undefined,
    screenSize: () => options.terminal?.size() ?? { columns: 80, rows: 24 },
    isVerbose: false,
    readStdin: async () => options.stdin ?? '',
    prompt: async (question) => {
      written.stderr += question;
      return typed.shift() ?? options.secret;
    },
    runShell(command, env) {
      const shell = startShell(command, env, ['ignore', 'pipe', 'pipe']);
      for (const stream of ['stdout', 'stderr'] as const)
        shell[stream]?.setEncoding('utf8').on('data', (text: string) => {
          written[stream] += text;
          options.terminal?.write(text);
        });
      return shellResult(shell);
    },
    beforeCrash: () => undefined,
    stopSignal: () => options.signal ?? new AbortController().signal,
  };
}
