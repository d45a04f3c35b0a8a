import { type ChildProcess, spawn } from 'node:child_process';
import type { Environment } from '../../lib/environment.ts';
import { OperatorError } from '../../lib/errors.ts';
import { shellQuote } from '../../lib/text/shell-quote.ts';
import { withoutBackticks } from '../../lib/text/untrusted-text.ts';

/** A root POSIX shell on Proxmox VE nodes. */
export interface NodeShell {
  /**
   * Runs a script. Throws only if `signal` is aborted. The script may keep running after an abort.
   *
   * @param endpoint The node, as given in the client's list of endpoints.
   */
  run(endpoint: string, script: string, signal: AbortSignal): Promise<ProcessOutput | NotRun>;
  close(): Promise<void>;
}

/** The script never started, because no usable shell was available. */
export interface NotRun {
  readonly kind: 'NotRun';
  readonly error: OperatorError;
}

interface ProcessOutput {
  readonly kind: 'Ended';
  readonly stdout: string;
  readonly stderr: string;
}

/** The output limit, which exceeds any response of Proxmox VE. */
const MAX_OUTPUT_LENGTH = 32 * 1024 ** 2;

/**
 * Runs a program and returns its output, even if it failed to start or was killed. Throws the signal's reason
 * if aborted.
 */
export function runProcess(
  program: string,
  args: readonly string[],
  env: Environment,
  signal: AbortSignal,
): Promise<ProcessOutput> {
  return new Promise((resolve, reject) => {
    signal.throwIfAborted();
    // Start the child in its own process group. Ctrl-C then does not reach the child, and we can kill the
    // child together with its descendants.
    const child = spawn(program, args, { env, detached: true, stdio: ['ignore', 'pipe', 'pipe'] });
    const output = { stdout: '', stderr: '' };
    for (const name of ['stdout', 'stderr'] as const) {
      child[name].setEncoding('utf8').on('data', (text: string) => {
        output[name] += text;
        if (output[name].length > MAX_OUTPUT_LENGTH) killGroup(child);
      });
    }
    function onAbort(): void {
      killGroup(child);
      reject(signal.reason);
    }
    signal.addEventListener('abort', onAbort, { once: true });
    child.on('error', (error) => {
      output.stderr += error.message;
    });
    child.on('close', () => {
      signal.removeEventListener('abort', onAbort);
      resolve({ kind: 'Ended', ...output });
    });
  });
}

/** Terminates a detached process and its whole process group. */
export function killGroup({ pid }: ChildProcess): void {
  try {
    if (pid !== undefined) process.kill(-pid, 'SIGTERM');
  } catch {
    // The process has already exited.
  }
}

/** Returns the last line of a program's output, or an empty string if there is none. */
export function lastLine(stderr: string): string {
  return withoutBackticks(stderr.trim().split('\n').at(-1)?.trim() ?? '');
}

/** Quotes words and joins them into a command line. */
export function commandLine(...words: readonly string[]): string {
  return words.map(shellQuote).join(' ');
}

/** Creates a shell on the local machine. */
export function createLocalShell(env: Environment): NodeShell {
  let checked = false;
  return {
    async run(endpoint, script, signal) {
      if (!checked) {
        const { stdout, stderr } = await runProcess('sh', ['-c', CHECK_NODE], env, signal);
        const error = nodeCheckError(stdout + stderr, endpoint);
        if (error) return { kind: 'NotRun', error };
        checked = true;
      }
      return await runProcess('sh', ['-c', script], env, signal);
    },
    close: async () => undefined,
  };
}

/** Prints the user ID and the path of `pvesh`, for `nodeCheckError`. A shell may print other lines first. */
export const CHECK_NODE = `echo "cslb $(id -u) $(command -v pvesh)"`;

/** Returns the line that `CHECK_NODE` printed, or undefined until that line is complete. */
export function findCheckLine(printed: string): string | undefined {
  return printed
    .split('\n')
    .slice(0, -1)
    .find((line) => line.startsWith('cslb '));
}

/** Returns an error if the output of `CHECK_NODE` shows that `pvesh` cannot work on the node. */
export function nodeCheckError(printed: string, endpoint: string): OperatorError | undefined {
  const [, user, program] = findCheckLine(printed)?.split(' ') ?? [];
  if (program === '') {
    const message = `${endpoint} has no pvesh, so it is not a Proxmox VE node: name one with --proxmox-node, and use --proxmox-backend ssh or https.`;
    return new OperatorError('InvalidInput', message);
  }
  if (user === '0') return undefined;
  const message = `pvesh works only for root, and cslb runs as another user on ${endpoint}: use sudo, or --proxmox-user root@pam over SSH.`;
  return new OperatorError('Forbidden', message);
}
