import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Agent } from 'undici';
import type { Environment } from '../../lib/environment.ts';
import { invalidInput, messageOf } from '../../lib/errors.ts';
import { asSentence } from '../../lib/text/sentence.ts';

/** kubectl's environment, and the stream that shows what a credential plugin says. */
export interface KubectlProcess {
  readonly env: Environment;
  readonly stderr: { write(text: string): void };
}

/** kubectl ignores Ctrl-C and a closing terminal, because a command's cleanup still sends requests. */
const PROXY = `trap '' INT HUP; exec kubectl proxy "$@"`;

/**
 * Reads a process ID, and waits until its input closes, which also happens if our process is killed. It then ends
 * that process and its descendants, such as a credential plugin, and removes the directory `$1`.
 * A second line says that the process has exited. It gets no signal then, because its ID may have been reused.
 */
const JANITOR = `end() { for pid; do set -- $(pgrep -P "$pid"); kill "$pid"; end "$@"; done; }
read -r proxy; read -r _ || end $proxy; rm -rf "$1"`;

/**
 * kubectl's log entry about a failed request, which reports the same cause itself. A credential plugin may log in the
 * same format, so the entry's origin has to match too.
 */
const LOG_ENTRY = /^[EWI]?[\d/]+ [\d:.]+ +(?:\d+ proxy_server\.go:|http(?:util)?: ).*/ms;

/** kubectl's errors about the file of a token or of a client certificate, which it reads before it listens. */
const CREDENTIAL_FAILURE = /^error: open |unable to read client-/m;

/** Returns the error for a proxy that has not started. Only missing credentials are a failure of the login. */
function startFailure(cause: string): Error {
  if (CREDENTIAL_FAILURE.test(cause)) return new Error(cause);
  const advice = `Check kubectl, and that the temporary directory ${tmpdir()} (TMPDIR) is writable and has a short path.`;
  return invalidInput(
    `\`kubectl proxy\`, through which this command connects, cannot start: ${asSentence(cause)} ${advice}`,
  );
}

function createSocketDirectory(): string {
  try {
    return mkdtempSync(join(tmpdir(), 'cslb-'));
  } catch (error) {
    throw startFailure(messageOf(error));
  }
}

/**
 * Starts `kubectl proxy` on a Unix socket in a private directory.
 * @param needsTerminal Keeps kubectl in our session. Otherwise, no signal to our process group reaches kubectl.
 */
export function startProxy(flags: readonly string[], needsTerminal: boolean, io: KubectlProcess) {
  const directory = createSocketDirectory();
  const socketPath = join(directory, 'api');
  const janitor = spawn('/bin/sh', ['-c', JANITOR, 'sh', directory], { env: io.env, detached: true });
  const kubectl = spawn('/bin/sh', ['-c', PROXY, 'sh', `--unix-socket=${socketPath}`, ...flags], {
    env: io.env,
    detached: !needsTerminal,
    stdio: ['inherit', 'pipe', 'pipe'],
  });
  // A write fails if the janitor has been killed, which must not end the command.
  janitor.stdin.on('error', () => undefined).write(`${kubectl.pid}\n`);
  kubectl.on('exit', () => janitor.stdin.end('\n'));
  const exited = Promise.allSettled([once(kubectl, 'exit'), once(janitor, 'exit')]);
  const dispatcher = new Agent({ connect: { socketPath } });
  let startupOutput = '';
  kubectl.stderr.setEncoding('utf8').on('data', (text: string) => {
    if (kubectl.stdout.readableDidRead) io.stderr.write(text.replace(LOG_ENTRY, ''));
    else startupOutput += text;
  });
  return {
    dispatcher,
    /** Resolves once kubectl says that it listens. Rejects with kubectl's message if kubectl exits first. */
    ready: new Promise<unknown>((resolve, reject) => {
      kubectl.stdout.on('data', resolve);
      kubectl
        .on('error', reject)
        .on('close', () => reject(startFailure(startupOutput.trim() || 'it has ended without a message')));
    }),
    /** Whether kubectl has ended without `close`, for example because the system was short of memory. */
    hasDied: () => (kubectl.exitCode ?? kubectl.signalCode) !== null && !dispatcher.destroyed,
    async close(): Promise<void> {
      janitor.stdin.destroy();
      await Promise.all([dispatcher.destroy(), exited]);
    },
  };
}
