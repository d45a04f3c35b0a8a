import { chmodSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { delimiter, join } from 'node:path';
import { requireRootTag } from '../../../scripts/test/root-tests.ts';
import { explainSkip } from '../../../scripts/test/skip-reasons.ts';
import { freePort } from '../processes/free-port.ts';
import type { Reaper } from '../processes/reaper.ts';
import { runCommand } from '../processes/run-command.ts';
import { startServerProcess } from '../processes/server-process.ts';
import { waitFor } from '../processes/wait-for.ts';

/** Skips the caller's tests with a reason if this machine cannot run an SSH server. */
export function skipWithoutSsh(context: Mocha.Context): void {
  requireRootTag(context);
  const missing = missingForSsh();
  if (missing === undefined) return;
  explainSkip(missing);
  context.skip();
}

function missingForSsh(): string | undefined {
  if (process.platform !== 'linux') return 'Nodes run Linux only.';
  if (process.getuid?.() !== 0) return 'The SSH server lets in only root, so run the tests as root (sudo).';
  if (!existsSync(SSHD)) return "sshd is missing: install Debian's package openssh-server.";
  return undefined;
}

/** A real sshd on loopback that acts as a node's. */
export interface SshServer {
  readonly port: number;
  /** Kills all sessions and what runs in them. */
  killSessions(): Promise<void>;
}

const SSHD = '/usr/sbin/sshd';

/** The keys of all servers and of the one user, and the user's configuration of ssh. */
export interface SshUser {
  /** The environment for `cslb`, in which `ssh` reads the test's configuration instead of the developer's. */
  readonly env: Readonly<Record<string, string>>;
  readonly folder: string;
  /** The first directory on the user's PATH. */
  readonly bin: string;
  /**
   * Writes the configuration.
   *
   * @param ports The loopback port of each host.
   */
  configure(ports: Readonly<Record<string, number>>, faults?: SshFaults): void;
}

export interface SshFaults {
  /** The user's key. Servers let in `user` only. */
  readonly identity?: 'user' | 'stranger';
  /** The key that `known_hosts` lists for all hosts. */
  readonly known?: 'host' | 'stranger' | 'nobody';
  readonly port?: number;
}

export async function createSshUser(folder: string): Promise<SshUser> {
  const bin = join(folder, 'user-bin');
  mkdirSync(bin, { recursive: true });
  for (const name of ['host', 'user', 'stranger']) {
    await runCommand('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', join(folder, name)], process.env);
  }
  const config = join(folder, 'ssh-config');
  writeFileSync(join(bin, 'ssh'), `#!/bin/sh\nPATH='${process.env.PATH}' exec ssh -F '${config}' "$@"\n`);
  chmodSync(join(bin, 'ssh'), 0o755);
  return {
    folder,
    bin,
    env: { PATH: `${bin}${delimiter}${process.env.PATH}`, HOME: folder, TMPDIR: folder },
    configure(ports, { identity = 'user', known = 'host', port } = {}) {
      const key = known === 'nobody' ? '' : readFileSync(join(folder, `${known}.pub`), 'utf8');
      writeFileSync(join(folder, 'known-hosts'), key && `* ${key}`);
      const hosts = Object.entries(ports).map(([host, own]) => `Host ${host}\n  Port ${port ?? own}\n`);
      writeFileSync(
        config,
        `${hosts.join('')}Host *
  HostName 127.0.0.1
  IdentityFile ${join(folder, identity)}
  IdentitiesOnly yes
  UserKnownHostsFile ${join(folder, 'known-hosts')}
`,
      );
    },
  };
}

/** @param env The sessions' environment. */
export async function startSshServer(
  { folder }: SshUser,
  env: Readonly<Record<string, string>>,
  reaper: Reaper,
): Promise<SshServer> {
  const port = await freePort();
  const config = join(folder, `sshd-${port}`);
  // bash would run the developer's ~/.bashrc in each session.
  const variables = Object.entries({ HOME: folder, ...env }).map(([name, value]) => `"${name}=${value}"`);
  writeFileSync(
    config,
    `Port ${port}
ListenAddress 127.0.0.1
HostKey ${join(folder, 'host')}
AuthorizedKeysFile ${join(folder, 'user.pub')}
StrictModes no
PermitRootLogin prohibit-password
PasswordAuthentication no
KbdInteractiveAuthentication no
PidFile none
SetEnv ${variables.join(' ')}
`,
  );
  mkdirSync('/run/sshd', { recursive: true });
  const server = startServerProcess({
    name: `sshd-${port}`,
    binary: SSHD,
    args: ['-D', '-e', '-f', config],
    directory: folder,
    reaper,
  });
  await waitFor(`sshd listens on ${port}`, () => accepts(port), Boolean);
  return { port, killSessions: () => killDescendants(server.pid) };
}

function accepts(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(port, '127.0.0.1', () => {
      socket.destroy();
      resolve(true);
    });
    socket.on('error', () => resolve(false));
  });
}

async function killDescendants(pid: number): Promise<void> {
  // The descendants of PID 0 would be every process on the machine.
  if (pid === 0) throw new Error('sshd does not run.');
  const { stdout } = await runCommand('ps', ['-eo', 'pid=,ppid='], process.env);
  const processes = stdout
    .trim()
    .split('\n')
    .map((line) => line.trim().split(/\s+/).map(Number));
  const children = (of: number): readonly number[] =>
    processes.flatMap(([child = 0, parent]) => (parent === of ? [...children(child), child] : []));
  for (const child of children(pid)) {
    try {
      process.kill(child, 'SIGKILL');
    } catch {
      // The process has already exited, because its connection closed.
    }
  }
}
