#!/usr/bin/env node
import { existsSync } from 'node:fs';
import { basename } from 'node:path';
import { createInterface } from 'node:readline/promises';
import { Writable } from 'node:stream';
import { setImmediate, setTimeout as sleep } from 'node:timers/promises';
import { pveCslbArguments } from './commands/balance/pve-cslb-arguments.ts';
import type { ExitCode, ProcessIo } from './commands/command.ts';
import { COMPLETE_COMMAND, runCommandLine } from './commands/command-line.ts';
import { COMMANDS, PVE_CSLB_COMMANDS } from './commands/commands.ts';
import { KUBECTL_COMMANDS, KUBECTL_CSLB } from './commands/kubectl/kubectl-commands.ts';
import { tuneV8ForCommand } from './commands/v8-flags.ts';
import { systemClock } from './lib/clock.ts';
import { readLimitedStream } from './lib/limited-file.ts';
import { shellResult, startShell } from './lib/run-shell.ts';

const OUTPUTS = [process.stdout, process.stderr];
/** How long a crashing process waits for its last output to be flushed. */
const CRASH_FLUSH_TIMEOUT_MS = 1_000;
/** How long the terminal is read for keys that it has buffered. */
const DROP_KEYS_MS = 50;

let stop: AbortController | undefined;
let isShellRunning = false;

const io: ProcessIo = {
  clock: systemClock,
  stdout: process.stdout,
  stderr: process.stderr,
  env: process.env,
  isTerminal: process.stdout.isTTY === true,
  isStderrTerminal: process.stderr.isTTY === true,
  canPrompt: process.stdin.isTTY === true && process.stderr.isTTY === true,
  screenSize: () => ({ columns: process.stdout.columns, rows: process.stdout.rows }),
  readStdin: (limit) => readLimitedStream(process.stdin, limit),
  prompt,
  stopSignal() {
    if (stop) return stop.signal;
    const controller = new AbortController();
    stop = controller;
    for (const name of ['SIGINT', 'SIGTERM'] as const) {
      process.on(name, () => {
        // A user's command ignores Ctrl-C, and would be left behind on the terminal.
        const awaitsShell = isShellRunning && name === 'SIGINT';
        if (controller.signal.aborted && !awaitsShell) process.exit(1);
        controller.abort(new Error(`Received ${name}`));
      });
    }
    // A closing terminal sends this signal more than once, which must not cut the cleanup short.
    process.on('SIGHUP', () => controller.abort(new Error('Received SIGHUP')));
    return controller.signal;
  },
  async runShell(command, env) {
    await flush(OUTPUTS);
    isShellRunning = true;
    const result = await shellResult(startShell(command, env, 'inherit'));
    isShellRunning = false;
    return result;
  },
  beforeCrash(report) {
    // Unhandled rejections arrive here too.
    process.once('uncaughtException', async (error, origin) => {
      setTimeout(() => process.exit(1), CRASH_FLUSH_TIMEOUT_MS);
      try {
        report(error, origin);
      } finally {
        await flush(OUTPUTS);
        process.exit(1);
      }
    });
  },
};

// Record output errors, such as a full log disk, and report them at exit, so that the command keeps tracking
// its migrations. Ignore EPIPE, which only means that the reader closed the pipe early (`| head`).
let outputError: Error | undefined;
for (const stream of OUTPUTS) {
  stream.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code !== 'EPIPE') outputError ??= error;
  });
}

const [, program = '', ...args] = process.argv;
// The operator sets its own flags.
if (args[0] !== 'operator') tuneV8ForCommand();
let exitCode = await run(basename(program, '.mjs'));
await flush(OUTPUTS);
// Wait one tick, so that the error handler above runs if the last write failed.
await setImmediate();
if (outputError) {
  process.stderr.write(`cslb: The output cannot be written: ${outputError.message}.\n`);
  exitCode ||= 1;
}
// After a long-running command, exit immediately, so that no leftover background task keeps running.
if (stop) process.exit(exitCode);
process.exitCode = exitCode;

/** Runs the program that matches the name of the executable, or of its launcher in `bin/`. */
function run(name: string): Promise<ExitCode> {
  if (name === 'kubectl-cslb') return runCommandLine(args, io, KUBECTL_COMMANDS, KUBECTL_CSLB);
  if (name === 'kubectl_complete-cslb')
    return runCommandLine([COMPLETE_COMMAND, ...args], io, KUBECTL_COMMANDS, KUBECTL_CSLB);
  // As `pve-cslb`, the program accepts the options of the tool that it replaces.
  if (name === 'pve-cslb')
    return runCommandLine(pveCslbArguments(args, process.env, existsSync), io, PVE_CSLB_COMMANDS);
  return runCommandLine(args, io, COMMANDS);
}

/**
 * Prompts for a line of input. The input is hidden unless `echo` is set. Returns undefined if stdin ends or
 * is not a terminal.
 */
async function prompt(
  question: string,
  { echo = false, dropsEarlierKeys = false } = {},
): Promise<string | undefined> {
  const { stdin, stderr } = process;
  if (!stdin.isTTY) return undefined;
  if (dropsEarlierKeys) await dropTypedKeys();
  const nowhere = new Writable({ write: (_chunk, _encoding, done) => done() });
  // With `terminal: true`, readline takes over echoing and writes to `nowhere`, which hides the input. With
  // `terminal: false`, the terminal echoes the input as usual.
  const terminal = createInterface({ input: stdin, output: nowhere, terminal: !echo });
  terminal.on('SIGINT', () => process.exit(130));
  stderr.write(question);
  try {
    const closed = new Promise<undefined>((resolve) => terminal.once('close', () => resolve(undefined)));
    return await Promise.race([terminal.question(''), closed]);
  } finally {
    if (!echo) stderr.write('\n');
    terminal.close();
  }
}

/** Discards the terminal's pending input. Only raw mode also delivers a line that has not been ended. */
async function dropTypedKeys(): Promise<void> {
  const { stdin } = process;
  stdin.setRawMode(true).resume();
  await sleep(DROP_KEYS_MS);
  // On a busy machine, the timer may fire before the terminal was polled.
  await setImmediate();
  stdin.pause().setRawMode(false);
}

/**
 * Resolves once the streams are flushed or have failed. A pipe buffers only 64 KiB, so exiting earlier would
 * lose the remaining output.
 */
async function flush(streams: readonly Writable[]): Promise<void> {
  await Promise.all(
    streams.map((stream) => new Promise<void>((resolve) => stream.write('', () => resolve()))),
  );
}
