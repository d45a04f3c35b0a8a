import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Reaper } from './reaper.ts';

export interface ServerProcess {
  readonly name: string;
  /** The PID, or 0 if the process could not be started. */
  readonly pid: number;
  isRunning(): boolean;
  /** Returns stdout and stderr so far. */
  log(): string;
  readonly logPath: string;
  /** The last lines of its log. */
  logTail(): string;
  /** Sends SIGTERM, then resolves like `ended`. */
  terminate(): Promise<number | null>;
  /** Resolves with the exit code, or null if a signal killed the process. */
  ended(): Promise<number | null>;
  signal(name: 'SIGTERM' | 'SIGSTOP' | 'SIGCONT'): void;
  /** Sends SIGKILL, and resolves once the process has exited. */
  kill(): Promise<void>;
}

export interface ServerProcessOptions {
  readonly name: string;
  readonly binary: string;
  readonly args: readonly string[];
  /** The directory for the log, `<name>.log`. */
  readonly directory: string;
  readonly reaper: Reaper;
  /** Defaults to this process's environment. */
  readonly environment?: NodeJS.ProcessEnv;
}

/** Starts a server that does not keep this process alive and is killed with it. */
export function startServerProcess(options: ServerProcessOptions): ServerProcess {
  const logPath = join(options.directory, `${options.name}.log`);
  const log = openSync(logPath, 'a');
  const child = spawn(options.binary, options.args, {
    cwd: options.directory,
    stdio: ['ignore', log, log],
    env: options.environment ?? process.env,
  });
  closeSync(log);
  const { pid } = child;
  if (pid !== undefined) options.reaper.watch(pid);
  let running = true;
  const gone = once(child, 'exit').then(onGone, onGone);
  child.unref();

  function onGone(): void {
    running = false;
    if (pid !== undefined) options.reaper.forget(pid);
  }

  return {
    name: options.name,
    pid: pid ?? 0,
    isRunning: () => running,
    logPath,
    log: () => readFileSync(logPath, 'utf8'),
    logTail: () => readFileSync(logPath, 'utf8').split('\n').slice(-20).join('\n'),
    async terminate() {
      child.ref();
      child.kill('SIGTERM');
      await gone;
      return child.exitCode;
    },
    async ended() {
      child.ref();
      await gone;
      return child.exitCode;
    },
    signal(name) {
      child.kill(name);
    },
    async kill() {
      child.ref();
      child.kill('SIGKILL');
      await gone;
    },
  };
}
