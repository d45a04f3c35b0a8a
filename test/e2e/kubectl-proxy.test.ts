// @extended: It is slow.
import { spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { runCommandLine } from '../../src/commands/command-line.ts';
import { KUBECTL_COMMANDS, KUBECTL_CSLB } from '../../src/commands/kubectl/kubectl-commands.ts';
import type { Clock } from '../../src/lib/clock.ts';
import { recordedIo } from '../support/commands/command-io.ts';
import { openPluginShell, type PluginShell } from '../support/commands/kubectl-plugin.ts';
import { skipWithoutScript } from '../support/commands/pseudo-terminal.ts';
import { startPolicyServer } from '../support/kubernetes/policy-server.ts';
import {
  json,
  newServerIdentity,
  reset,
  type ScriptedApiServer,
  silence,
  startScriptedApiServer,
} from '../support/kubernetes/scripted-api-server.ts';
import { demoPolicy } from '../support/policies/demo-policy.ts';
import { runCommand } from '../support/processes/run-command.ts';
import { waitFor } from '../support/processes/wait-for.ts';
import { createVirtualClock } from '../support/virtual-time/virtual-clock.ts';

const EXEC_VERSION = 'client.authentication.k8s.io/v1';
const PRINT_TOKEN = `printf '{"kind":"ExecCredential","apiVersion":"${EXEC_VERSION}","status":{"token":"%s"}}'`;
const STATUS = 'kubectl cslb status --namespace proxmox';
const EMPTY_LIST = { metadata: { resourceVersion: '1' }, items: [] };

const hasFoundNothing = (stderr: string) => stderr.includes('there is no BalancePolicy');

/** A user whose credential plugin is a shell script. */
function userWith(script: string, exec: object = {}): object {
  const plugin = { apiVersion: EXEC_VERSION, command: 'sh', args: ['-c', script] };
  return { exec: { ...plugin, interactiveMode: 'IfAvailable', ...exec } };
}

describe('kubectl cslb, which connects through kubectl,', () => {
  let identity: Awaited<ReturnType<typeof newServerIdentity>>;
  let server: ScriptedApiServer;
  let shell: PluginShell;
  let folder: string;
  /** The command's directory for temporary files. */
  let temporary: string;

  before(async () => {
    identity = await newServerIdentity();
  });

  beforeEach(async () => {
    folder = mkdtempSync(join(tmpdir(), 'proxy-'));
    temporary = join(folder, 'tmp');
    mkdirSync(temporary);
    shell = await openPluginShell(join(folder, 'config'));
    shell.environment.TMPDIR = temporary;
    server = await startScriptedApiServer(identity);
    for (const type of ['list', 'other'] as const) server.script(type, json(EMPTY_LIST));
  });

  afterEach(async () => {
    await server.goDown();
    shell.close();
    rmSync(folder, { recursive: true });
  });

  function configure(user: object, url = server.url, cluster: object = {}): void {
    const authority = Buffer.from(identity.authority.certificate).toString('base64');
    const config = {
      clusters: [
        { name: 'lab', cluster: { server: url, 'certificate-authority-data': authority, ...cluster } },
      ],
      users: [{ name: 'lab', user }],
      contexts: [{ name: 'lab', context: { cluster: 'lab', user: 'lab' } }],
      'current-context': 'lab',
    };
    writeFileSync(join(folder, 'config'), JSON.stringify(config));
  }

  /** Returns the command's temporary files, and the processes whose arguments name their directory. */
  async function leftovers(): Promise<readonly string[]> {
    const { stdout } = await runCommand('ps', ['-Aww', '-o', 'args='], process.env);
    return [...readdirSync(temporary), ...stdout.split('\n').filter((line) => line.includes(temporary))];
  }

  const tokens = () => [...new Set(server.requests.map(({ headers }) => headers.authorization))];

  it('shows the status, and leaves nothing behind', async () => {
    const policies = await startPolicyServer();
    policies.put(demoPolicy({}));
    const result = await shell.run(`kubectl cslb status --kubeconfig ${policies.kubeconfig}`);
    await policies.close();
    expect(result).to.include({ code: 0, stderr: '' });
    expect(result.stdout).to.include('BalancePolicy lab in namespace proxmox');
    expect(await leftovers()).to.deep.equal([]);
  });

  it('runs a credential plugin once, and shows what it says', async () => {
    configure(userWith(`echo 'Log in with your browser.' >&2; ${PRINT_TOKEN} secret`));
    const { stderr } = await shell.run(STATUS);
    expect(stderr.match(/Log in with your browser/g)).to.have.lengthOf(1);
    expect(tokens()).to.deep.equal(['Bearer secret']);
  });

  for (const line of [
    '2026/01/05 12:00:00 Log in again.',
    'E0105 12:00:00.000000  7 login.go:5] Log in again.',
  ])
    it(`shows the cause that a credential plugin logs as '${line}'`, async () => {
      configure(userWith(`echo '${line}' >&2; exit 1`));
      const { stderr } = await shell.run(STATUS);
      expect(stderr).to.include(line).and.not.include('Error while proxying');
    });

  it("keeps the path of the server's URL", async () => {
    configure({ token: 'secret' }, `${server.url}/k8s/lab`);
    await shell.run(STATUS);
    expect(server.requests[0]?.path).to.match(/^\/k8s\/lab\/apis\//);
  });

  /** Puts a kubectl on the PATH that fails with this message if its arguments match the pattern. */
  async function breakKubectl(pattern: string, message: string): Promise<void> {
    const kubectl = (await shell.run('command -v kubectl')).stdout.trim();
    const script = `case "$*" in ${pattern}) echo '${message}' >&2; exit 1; esac; exec '${kubectl}' "$@"`;
    writeFileSync(join(folder, 'kubectl'), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    shell.environment.PATH = `${folder}:${shell.environment.PATH}`;
  }

  for (const path of ['', '/k8s/lab']) {
    it(`reaches the server's path '${path}/' with a kubectl before 1.23, such as Debian 12's`, async () => {
      configure(userWith(`${PRINT_TOKEN} secret`), server.url + path);
      await breakKubectl('*--append-server-path*', 'Error: unknown flag: --append-server-path');
      expect((await shell.run('kubectl cslb stop --all')).stderr).to.satisfy(hasFoundNothing);
      const roots = server.requests.map((request) => request.path.replace(/\/(apis|version)\b.*/, ''));
      expect([...new Set(roots)]).to.deep.equal([path]);
    });
  }

  it("quotes kubectl, and blames no login, if kubectl's proxy cannot start", async () => {
    configure({ token: 'secret' });
    await breakKubectl('proxy*', 'error: proxies are forbidden');
    const { code, stderr } = await shell.run('kubectl cslb stop --all');
    expect(stderr).to.match(/`kubectl proxy`.* cannot start: error: proxies are forbidden/i);
    expect([code, stderr.includes('log in')]).to.deep.equal([2, false]);
  });

  for (const [problem, name] of [
    ['is gone', 'gone'],
    ['is too long for a socket', 'x'.repeat(110)],
  ] as const) {
    it(`names the temporary directory, and blames no login, if that directory ${problem}`, async () => {
      configure({ token: 'secret' });
      shell.environment.TMPDIR = join(temporary, name);
      if (name !== 'gone') mkdirSync(shell.environment.TMPDIR);
      const { code, stderr } = await shell.run('kubectl cslb stop --all');
      expect(stderr).to.include('cannot start').and.include(`${shell.environment.TMPDIR} (TMPDIR)`);
      expect([code, stderr.includes('log in')]).to.deep.equal([2, false]);
    });
  }

  const oidc = { 'client-id': 'kubectl', 'idp-issuer-url': 'https://127.0.0.1:1' };
  const failedLogins: Readonly<Record<string, readonly [user: object, cause: RegExp]>> = {
    'a credential plugin fails': [userWith('echo Expired. >&2; exit 7'), /^Expired\.\n.*exit code 7/],
    'a credential plugin is missing': [
      userWith('', { command: 'no-such-login', installHint: 'Ask Jane.' }),
      /no-such-login not found.*Ask Jane/s,
    ],
    'OIDC has no refresh token': [{ 'auth-provider': { name: 'oidc', config: oidc } }, /refresh-token/],
    'the OIDC issuer is down': [
      { 'auth-provider': { name: 'oidc', config: { ...oidc, 'refresh-token': 'old' } } },
      /openid-configuration.*refused/s,
    ],
    'the token file is missing': [{ tokenFile: 'missing' }, /missing: no such file/],
  };
  for (const [situation, [user, cause]] of Object.entries(failedLogins)) {
    it(`exits with 2 and the cause if ${situation}, and leaves nothing behind`, async () => {
      configure(user);
      const { code, stderr } = await shell.run(STATUS);
      expect(stderr).to.include(`you cannot log in to ${server.url}: `).and.match(cause);
      expect(stderr).not.to.include('Error while proxying');
      expect(code).to.equal(2);
      expect(await leftovers()).to.deep.equal([]);
    });
  }

  it('exits with 1 if the API server is down, and blames neither the login nor a response', async () => {
    configure(userWith(`${PRINT_TOKEN} secret`), 'https://127.0.0.1:1');
    const { code, stderr } = await shell.run(STATUS);
    expect(stderr).to.match(/^kubectl cslb: GET \S+ got no response: .*connection refused\.?\n$/);
    expect(code).to.equal(1);
    expect(await leftovers()).to.deep.equal([]);
  });

  it('blames no login if a server with oidc in its name cannot be reached', async () => {
    configure(userWith(`${PRINT_TOKEN} secret`), server.url, { 'tls-server-name': 'kube-oidc-proxy' });
    const { code, stderr } = await shell.run(STATUS);
    expect(stderr).to.match(/got no response: .*kube-oidc-proxy/);
    expect(code).to.equal(1);
  });

  /** Starts `stop --all` in this process. */
  function startStop(clock: Clock) {
    const env = { PATH: shell.environment.PATH ?? '', HOME: folder, KUBECONFIG: join(folder, 'config') };
    const io = recordedIo({ env, clock });
    const ended = runCommandLine(['stop', '--all'], io, KUBECTL_COMMANDS, KUBECTL_CSLB);
    return { ended, stderr: () => io.written.stderr };
  }

  it('says what it waits for if the server does not answer the login within 15 seconds', async () => {
    configure(userWith(`${PRINT_TOKEN} secret`));
    server.script('other', silence, json(EMPTY_LIST));
    const clock = createVirtualClock();
    const { ended, stderr } = startStop(clock);
    await waitFor('the request arrives', () => server.requests.length, Boolean);
    await clock.advance(14_000);
    const early = stderr();
    await clock.advance(1_000);
    const late = stderr();
    await server.goDown();
    await server.comeUp();
    await waitFor('the command ends', () => clock.advance(15_000).then(stderr), hasFoundNothing);
    await ended;
    expect([early, late]).to.deep.equal([
      '',
      `cslb: Waiting for your login, or for ${server.url} to respond.\n`,
    ]);
  });

  it('starts kubectl again if it is killed while a stop retries', async () => {
    configure({ token: 'secret' });
    server.script('other', reset);
    const clock = createVirtualClock();
    const { ended, stderr } = startStop(clock);
    await waitFor('the command retries', stderr, (text) => text.includes('Retrying'));
    const children = await runCommand('pgrep', ['-P', String(process.pid), '-x', 'kubectl'], process.env);
    process.kill(Number.parseInt(children.stdout, 10), 'SIGKILL');
    server.script('other', json(EMPTY_LIST));
    const hasEnded = (text: string) => text.includes('kubectl cslb: ');
    await waitFor('the command ends', () => clock.advance(5_000).then(stderr), hasEnded);
    await ended;
    expect(stderr()).to.satisfy(hasFoundNothing);
  });

  it('exits with 2 and says what is wrong with the kubeconfig', async () => {
    const refusal = async (flags = '') => {
      const { code, stderr } = await shell.run(`${STATUS} ${flags}`);
      expect(code, stderr).to.equal(2);
      return stderr;
    };
    expect(await refusal()).to.include('No Kubernetes API server is known: give --kubeconfig');
    expect(await refusal(`--kubeconfig ${folder}/missing`)).to.match(/missing/);
    configure({ token: 'secret' });
    expect(await refusal('--context other')).to.include("has no context 'other'; it has lab");
    writeFileSync(join(folder, 'config'), '{');
    expect(await refusal()).to.include('kubectl cannot load the kubeconfig');
  });

  it('lets a credential plugin prompt on the terminal', async function () {
    skipWithoutScript(this);
    configure(userWith(`read -r first; read -r second </dev/tty; ${PRINT_TOKEN} "$first-$second"`));
    await runCommand('script', ['-qec', STATUS, '/dev/null'], shell.environment, 'jane\n123456\n');
    expect(tokens()).to.deep.equal(['Bearer jane-123456']);
  });

  /** Starts `status` in its own process group, and returns a function that signals the group. */
  function startJob(signal: NodeJS.Signals): () => void {
    const options = { env: shell.environment, stdio: 'ignore', detached: true } as const;
    const { pid } = spawn('/bin/sh', ['-c', `exec ${STATUS}`], options);
    return () => process.kill(-Number(pid), signal);
  }

  /** Starts `status` on a terminal, and returns a function that types Ctrl-C. */
  function startOnTerminal(): () => void {
    const { stdin } = spawn('script', ['-qec', STATUS, '/dev/null'], { env: shell.environment });
    return () => stdin.end('\x03');
  }

  const interruptions = {
    SIGTERM: () => startJob('SIGTERM'),
    SIGKILL: () => startJob('SIGKILL'),
    'Ctrl-C': startOnTerminal,
  };
  for (const [name, start] of Object.entries(interruptions)) {
    it(`ends kubectl and a waiting credential plugin at ${name}, and removes the private socket`, async function () {
      if (start === startOnTerminal) skipWithoutScript(this);
      const log = join(temporary, 'login');
      configure(userWith(`touch ${log}; tail -f ${log} >/dev/null; exit 1`));
      const interrupt = start();
      try {
        await waitFor('the login waits', leftovers, (found) => found.some((line) => /^tail /.test(line)));
        rmSync(log);
        const [directory = ''] = readdirSync(temporary);
        expect(statSync(join(temporary, directory)).mode & 0o777).to.equal(0o700);
      } finally {
        interrupt();
      }
      await waitFor('nothing is left', leftovers, (found) => found.length === 0);
    });
  }
});
