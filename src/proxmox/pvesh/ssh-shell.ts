import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { orAborted } from '../../lib/abort.ts';
import { getOrCreate } from '../../lib/collections.ts';
import type { Environment } from '../../lib/environment.ts';
import { OperatorError } from '../../lib/errors.ts';
import { asPhrase } from '../../lib/text/sentence.ts';
import {
  CHECK_NODE,
  commandLine,
  findCheckLine,
  killGroup,
  lastLine,
  type NodeShell,
  nodeCheckError,
  runProcess,
} from './node-shell.ts';

type Login = ReturnType<typeof logIn>;

/**
 * The options that override the user's SSH configuration. Hosts, keys, agent, proxies and known hosts are
 * left alone. `BatchMode` makes ssh fail instead of prompting.
 */
const OPTIONS = [
  'BatchMode=yes',
  'ConnectTimeout=10',
  'ServerAliveInterval=10',
  'ClearAllForwardings=yes',
  'RemoteCommand=none',
  'RequestTTY=no',
].flatMap((option) => ['-o', option]);

/** Keeps the connection open until stdin closes, so that it never outlives this process. */
const KEEP_OPEN = `${CHECK_NODE}; cat >/dev/null`;
/** Runs a command with a temporary socket directory, which is removed even if cslb is killed. */
const WITH_TEMP_DIRECTORY = 'trap : TERM; dir=$1; shift; mkdir -m 700 "$dir" || exit; "$@"; rm -rf "$dir"';

/**
 * Creates a remote shell that uses the system's `ssh`. Endpoints look like `ssh://root@pve1`.
 *
 * @param keyFile A private key to use in addition to those in the user's configuration.
 */
export function createSshShell(env: Environment, keyFile?: string): NodeShell {
  const logins = new Map<string, Login>();

  function start(destination: string): Login {
    const login = logIn(destination, env, keyFile);
    login.process.on('close', () => logins.delete(destination));
    return login;
  }

  return {
    async run(endpoint, script, signal) {
      const { socket, loginError } = getOrCreate(logins, endpoint, () => start(endpoint));
      const error = await orAborted(loginError, signal);
      if (error) return { kind: 'NotRun', error };
      const args = [...OPTIONS, '-o', 'ControlMaster=no', '-S', socket, endpoint];
      return await runProcess('ssh', [...args, commandLine('sh', '-c', script)], env, signal);
    },
    async close() {
      await Promise.all([...logins.values()].map(logOut));
    },
  };
}

/**
 * Opens an SSH master connection. All commands share it through `socket`, and so start within milliseconds.
 */
function logIn(destination: string, env: Environment, keyFile: string | undefined) {
  const directory = join(tmpdir(), `cslb-${randomUUID().slice(0, 8)}`);
  const socket = join(directory, 'ssh');
  const ssh = ['ssh', ...OPTIONS, '-o', 'ControlMaster=yes', '-o', 'ControlPersist=no', '-S', socket];
  const key = keyFile === undefined ? [] : ['-i', keyFile];
  const command = [...ssh, ...key, destination, commandLine('sh', '-c', KEEP_OPEN)];
  const process = spawn('sh', ['-c', WITH_TEMP_DIRECTORY, 'sh', directory, ...command], {
    env,
    detached: true,
  });
  const output = { stdout: '', stderr: '' };
  // Ignore errors on stdin. The `close` handler reports why ssh exited.
  process.stdin.on('error', () => undefined);
  process.on('error', ({ message }) => {
    output.stderr += message;
  });
  process.stderr.setEncoding('utf8').on('data', (text: string) => {
    output.stderr += text;
  });
  /** Resolves with the login's error, or with undefined once commands can run. */
  const loginError = new Promise<OperatorError | undefined>((resolve) => {
    process.stdout.setEncoding('utf8').on('data', (text: string) => {
      output.stdout += text;
      if (findCheckLine(output.stdout) !== undefined) resolve(nodeCheckError(output.stdout, destination));
    });
    process.on('close', () => resolve(sshError(destination, output.stderr)));
  });
  return { process, socket, loginError };
}

async function logOut({ process, loginError }: Login): Promise<void> {
  const ended = once(process, 'close');
  process.stdin.end();
  // A login that is still in progress may hang, so kill it.
  const isSettled = await Promise.race([loginError.then(() => true), setImmediate(false)]);
  if (!isSettled) killGroup(process);
  await ended;
}

/** Classifies a failed login by its stderr, because the exit code of ssh is always 255. */
function sshError(destination: string, stderr: string): OperatorError {
  const { hostname, port } = new URL(destination);
  const host = hostname.replace(/^\[|\]$/g, '');
  if (/REMOTE HOST IDENTIFICATION HAS CHANGED/.test(stderr)) {
    const known = port === '' ? host : `'[${host}]:${port}'`;
    const message = `The host key of ${destination} differs from the known key: if the node was reinstalled, forget the old key with \`ssh-keygen -R ${known}\`.`;
    return new OperatorError('CertificateUntrusted', message);
  }
  if (/Host key verification failed/.test(stderr)) {
    const message = `The host key of ${destination} is not known here: connect once with \`ssh ${destination}\`, and accept the key if it is the node's.`;
    return new OperatorError('CertificateUntrusted', message);
  }
  if (/Permission denied|Too many authentication failures/.test(stderr)) {
    const message = `${destination} accepts none of your SSH keys, and no password can be given here: copy a key there with \`ssh-copy-id ${destination}\`.`;
    return new OperatorError('Unauthorized', message);
  }
  if (/Could not resolve hostname/.test(stderr) && /not known|no address/i.test(stderr)) {
    const message = `There is no host ${host}: correct --proxmox-node, or add it to ~/.ssh/config.`;
    return new OperatorError('InvalidInput', message);
  }
  if (/ENOENT|ssh: not found/.test(stderr)) {
    return new OperatorError('InvalidInput', 'ssh is not installed here: install openssh-client.');
  }
  const why = lastLine(stderr) || 'there was no response in time';
  return new OperatorError('Unreachable', `${destination} cannot be reached: ${asPhrase(why)}.`);
}
