// @extended: It is slow.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { builtProgram } from '../../support/commands/cslb-program.ts';
import { type CslbRun, runCslb } from '../../support/commands/run-cslb.ts';
import { createReaper, type Reaper } from '../../support/processes/reaper.ts';
import { waitFor } from '../../support/processes/wait-for.ts';
import { nodeLab } from '../../support/proxmox-node/node-lab.ts';
import {
  createSshUser,
  type SshFaults,
  type SshServer,
  type SshUser,
  skipWithoutSsh,
  startSshServer,
} from '../../support/proxmox-node/ssh-server.ts';

interface SshCase {
  readonly what: SshFaults;
  readonly code: number;
  readonly says: RegExp;
}

const ARGS = ['balance', '--tolerance', '0.3'];

/** pve1 is overloaded, and qemu/101 moves to pve3. The command connects through pve2. */
describe('cslb through pvesh', function () {
  // Each of the many calls starts some processes.
  this.timeout('10m');
  const on = nodeLab('pve2');

  /** Runs a command. Its sleeps advance the clock further than usual, to reduce the number of calls. */
  function run(args: readonly string[], env: Readonly<Record<string, string>>): Promise<CslbRun> {
    return runCslb(args, {
      env: { XDG_STATE_HOME: on.folder, ...env },
      clock: on.lab.clock((milliseconds) => on.lab.advance(10 * milliseconds)),
    });
  }

  function requests(method: string, end: string): number {
    return on.lab.simulator.requests().filter((each) => each.method === method && each.path.endsWith(end))
      .length;
  }

  /** Starts `cslb` as a process, for which no time passes, and kills it once its migration runs. */
  async function killInMigration(
    args: readonly string[],
    env: Readonly<Record<string, string>>,
  ): Promise<void> {
    const { binary, args: before, environment } = await builtProgram();
    const cslb = spawn(binary, [...before, ...args], {
      env: { ...environment, XDG_STATE_HOME: on.folder, ...env },
      detached: true,
      stdio: 'ignore',
    });
    const ended = once(cslb, 'close');
    await waitFor(
      'a migration runs',
      () => requests('POST', '/migrate'),
      (count) => count > 0,
    );
    process.kill(-(cslb.pid ?? expect.fail('cslb has not started.')), 'SIGKILL');
    await ended;
  }

  /**
   * Lets the migration finish once its worker has polled the task again. A dying worker would abort the task
   * instead.
   */
  async function letItEnd(): Promise<void> {
    const before = requests('GET', '/log');
    await waitFor(
      'the migration goes on',
      () => requests('GET', '/log'),
      (count) => count > before + 3,
    );
    await on.lab.advance(600_000);
  }

  describe('on a node', () => {
    const local = [...ARGS, '--proxmox-backend', 'local'];

    it('needs no credentials, and balances as over HTTPS', async () => {
      const planned = await runCslb(['plan'], { env: on.lab.env });
      const plan = await run(['plan', '--proxmox-backend', 'local'], on.node.env);
      const { code, stdout, stderr } = await run(local, on.node.env);

      expect(plan).to.deep.equal(planned);
      expect({ code, stderr }).to.deep.equal({ code: 0, stderr: '' });
      expect(stdout).to.match(
        /qemu\/101 'db-1' pve1 → pve3: Migrated\. Downtime: \d+ms\.\nWaiting until guests have run for 90 s: 101 on pve3\.\n1 of 1 migration succeeded\.\n$/,
      );
      // The migration runs on pve1, so it survives the loss of pve2 or of the connection.
      expect(on.node.units()).to.deep.equal(['pve1']);
    });

    it("opens a state from before a renewal of the cluster's CA without a confirmation", async () => {
      const file = join(on.folder, 'state.json');
      const identity = `lab/${Array.from({ length: 32 }, () => 'AB').join(':')}`;
      writeFileSync(file, JSON.stringify({ version: 1, identity, uid: 'state', runs: 1, status: {} }));
      const flags = ['--dry-run', '--state', file];
      const { code, stderr } = await run([...local, ...flags], on.node.env);

      expect({ code, stderr }).to.deep.equal({ code: 0, stderr: '' });
      expect((await run([...ARGS, ...flags], on.lab.env)).stderr).to.include('--same-cluster');
    });

    it('leaves a migration alone when it is killed, and the next run follows it', async () => {
      await killInMigration(local, on.node.env);
      await letItEnd();
      const { code, stdout } = await run(local, on.node.env);

      expect(stdout).to.include("qemu/101 'db-1' pve1 → pve3: Migrated.");
      expect(code).to.equal(0);
      expect(requests('POST', '/migrate')).to.equal(1);
    });
  });

  it('loses its migration with pvesh if that is not detached', async () => {
    const words = ['create', '/nodes/pve1/qemu/101/migrate', '--target', 'pve3', '--online', '1'];
    const pvesh = spawn('pvesh', [...words, '--output-format', 'json'], {
      env: { ...on.node.env, PVE_NODE: 'pve1' },
      stdio: 'ignore',
    });
    await waitFor(
      'the task is followed',
      () => requests('GET', '/log'),
      (count) => count > 0,
    );
    pvesh.kill('SIGKILL');
    await waitFor(
      'the task is ended',
      () => requests('DELETE', ''),
      (count) => count > 0,
    );
    await on.lab.advance(600_000);

    expect(on.lab.simulator.cluster.nodeOf(101)).to.equal('pve1');
  });

  describe('over SSH @root', () => {
    const ssh = [...ARGS, '--proxmox-backend', 'ssh', '--proxmox-node', 'dead', '--proxmox-node', 'pve2'];
    let user: SshUser;
    let server: SshServer;
    let reaper: Reaper;

    before(function () {
      skipWithoutSsh(this);
    });
    beforeEach(async () => {
      reaper = createReaper(mkdtempSync(join(tmpdir(), 'cslb-sshd-')));
      user = await createSshUser(on.folder);
      server = await startSshServer(user, on.node.env, reaper);
      user.configure({ pve2: server.port, dead: 1 });
    });
    afterEach(() => reaper.reap());

    it('leaves a migration alone when it is killed with its session, and the next run follows it', async () => {
      // The key in the ssh configuration is wrong, and the explicitly named key is right.
      user.configure({ pve2: server.port, dead: 1 }, { identity: 'stranger' });
      const env = { ...user.env, CSLB_SSH_KEY_FILE: join(on.folder, 'user') };
      await killInMigration(ssh, env);
      await server.killSessions();
      await letItEnd();
      const { code, stdout, stderr } = await run(ssh, env);

      expect(stderr).to.equal('');
      expect(stdout).to.include("qemu/101 'db-1' pve1 → pve3: Migrated.");
      expect(code).to.equal(0);
      expect(requests('POST', '/migrate')).to.equal(1);
    });

    it('says in one sentence why it cannot log in', async () => {
      const plan = ['plan', '--proxmox-backend', 'ssh', '--proxmox-node', 'pve2'];
      const cases: readonly SshCase[] = [
        {
          what: { identity: 'stranger' },
          code: 2,
          says: /accepts none of your SSH keys.*ssh-copy-id ssh:\/\/root@pve2/,
        },
        { what: { known: 'nobody' }, code: 2, says: /The host key of ssh:\/\/root@pve2 is not known here/ },
        {
          what: { known: 'stranger' },
          code: 2,
          says: /differs from the known key.*ssh-keygen -R pve2/,
        },
        { what: { port: 1 }, code: 1, says: /cannot be reached: .*Connection refused/ },
      ];
      for (const { what, code, says } of cases) {
        user.configure({ pve2: server.port }, what);
        const result = await run(plan, user.env);

        expect(result).to.deep.include({ code, stdout: '' });
        expect(result.stderr)
          .to.match(says)
          .and.to.match(/^cslb: [^\n]+\n$/);
      }
    });
  });
});
