import { type ChildProcess, type StdioOptions, spawn } from 'node:child_process';
import type { Environment } from './environment.ts';

/** How a shell command has ended. `problem` is a phrase such as `exited with code 100`. */
export type ShellResult =
  { readonly kind: 'Succeeded' } | { readonly kind: 'Failed'; readonly problem: string };

/**
 * Starts a user's shell command. It stays in our process group, so that it can prompt on the terminal. Ctrl-C
 * and the closing of the terminal reach that whole group, so the shell and what it starts ignore SIGINT and SIGHUP.
 */
export function startShell(command: string, env: Environment, stdio: StdioOptions): ChildProcess {
  return spawn('/bin/sh', ['-c', `trap '' INT HUP; ${command}`], { env, stdio });
}

/** Resolves once the shell has ended, or could not be started. */
export function shellResult(shell: ChildProcess): Promise<ShellResult> {
  return new Promise((resolve) => {
    const fail = (problem: string) => resolve({ kind: 'Failed', problem });
    shell.once('error', ({ message }) => fail(`could not be started (${message})`));
    shell.once('close', (code, signal) => {
      if (code === 0) resolve({ kind: 'Succeeded' });
      else fail(code === null ? `was ended by ${signal}` : `exited with code ${code}`);
    });
  });
}
