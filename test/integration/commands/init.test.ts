// @extended: It runs many variants on the simulator.

import {
  appendFileSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect } from 'chai';
import { parse } from 'yaml';
import { NEEDED_PRIVILEGES } from '../../../src/proxmox/access/missing-privileges.ts';
import { builtMain } from '../../support/commands/built-program.ts';
import {
  ADMIN_PASSWORD,
  type InitCluster,
  initClusters,
  TOTP_CODE,
} from '../../support/commands/init-cluster.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runInTerminal } from '../../support/commands/pseudo-terminal.ts';
import { type CslbRun, runCslb } from '../../support/commands/run-cslb.ts';
import { createReaper } from '../../support/processes/reaper.ts';
import { runCommand } from '../../support/processes/run-command.ts';
import { nodeEnvironment } from '../../support/proxmox-node/simulated-nodes.ts';
import { createSshUser, skipWithoutSsh, startSshServer } from '../../support/proxmox-node/ssh-server.ts';
import { OPERATOR_TOKEN, ROOT_TOKEN, type Token } from '../../support/simulator/scenarios.ts';

const BALANCE_PRIVILEGES = [...new Set(NEEDED_PRIVILEGES.map(({ privilege }) => privilege))];

describe('cslb init', () => {
  const start = initClusters();
  const files = liveLabs();
  const configFile = () => join(files.folder, '.config/cslb/config.yaml');
  const config = () => parse(readFileSync(configFile(), 'utf8'));
  const asToken = ({ id, secret }: Token) => ({ CSLB_TOKEN_ID: id, CSLB_TOKEN_SECRET: secret });
  const privilegesOf = (cluster: InitCluster) => [
    ...new Set(cluster.tokens().flatMap(({ acl }) => acl.flatMap(({ privileges }) => privileges))),
  ];

  const unattended = ({ host, fingerprint }: InitCluster, args: readonly string[] = [], env = {}) =>
    runCslb(['init', host, '--fingerprint', fingerprint, '--yes', ...args], {
      env: { HOME: files.folder, CSLB_PROXMOX_PASS: ADMIN_PASSWORD, ...env },
    });
  const interactive = ({ host }: InitCluster, ...typed: string[]) =>
    runCslb(['init', host, '--verbose'], { env: { HOME: files.folder }, typed });

  function expectPlan({ code, stdout, stderr }: CslbRun): void {
    expect(code, stderr).to.equal(0);
    expect(stdout).to.match(/guest-10\d.*pve1/);
    expect(stdout).to.match(/^\d+ of \d+ running guests can move\./m);
  }

  /** Asserts that the run failed with one sentence and changed nothing. */
  function expectRejection(cluster: InitCluster, { code, stderr }: CslbRun, message: RegExp): void {
    expect(code).to.not.equal(0);
    expect(/cslb: (.*)/.exec(stderr)?.[1], stderr)
      .to.match(message)
      .and.not.match(/\. [A-Z]/);
    expect(cluster.writes()).to.deep.equal([]);
    expect(existsSync(configFile())).to.equal(false);
  }

  it('goes from a password and a TOTP code to a plan, and reveals no secret @core', async () => {
    const cluster = await start({ totp: true });
    const run = await interactive(cluster, 'y', ADMIN_PASSWORD, TOTP_CODE, 'y');
    expectPlan(run);
    expect(run.stderr).to.include(cluster.fingerprint).and.include('pveum user delete cslb@pve');
    const [token] = cluster.tokens();
    expect(token).to.include({ privsep: true });
    expect(privilegesOf(cluster)).to.have.members([...BALANCE_PRIVILEGES, 'SDN.Audit']);
    expect(config()).to.deep.include({
      proxmox_node: cluster.endpoints,
      token_secret: token?.secret,
    });
    expect(config()).to.have.keys('policy', 'proxmox_node', 'token_id', 'token_secret', 'ca_file');
    expect(parse(readFileSync(config().policy, 'utf8')).spec).to.include({
      strategy: 'Cslb',
      mode: 'Approve',
    });
    expect(run.stderr).to.match(/\n {2}cslb plan\n$/);
    for (const secret of [ADMIN_PASSWORD, TOTP_CODE, config().token_secret, 'PVE:'])
      expect(run.stdout + run.stderr).to.not.include(secret);
    for (const name of readdirSync(dirname(configFile()))) {
      const file = join(dirname(configFile()), name);
      expect(statSync(file).mode & 0o777).to.equal(0o600);
      expect(readFileSync(file, 'utf8')).to.not.include(ADMIN_PASSWORD);
    }
  });

  it('changes nothing on a second run, and adds --maintenance to the same token @core', async () => {
    const cluster = await start();
    await unattended(cluster);
    const before = config();
    const again = await interactive(cluster, 'y', ADMIN_PASSWORD);
    expectPlan(again);
    expect(cluster.writes()).to.have.length(5);
    expectPlan(await unattended(cluster, ['--maintenance']));
    expect(privilegesOf(cluster)).to.have.members([
      ...BALANCE_PRIVILEGES,
      'SDN.Audit',
      'Sys.PowerMgmt',
      'Pool.Allocate',
      'VM.PowerMgmt',
    ]);
    expect(config()).to.deep.equal(before);
  });

  it('finishes with one token after losing the response to each write', async () => {
    const cluster = await start();
    for (const [method, path] of [
      ['POST', /roles$/],
      ['POST', /users$/],
      ['POST', /token/],
      ['DELETE', /token/],
      ['PUT', /acl$/],
    ] as const) {
      cluster.simulator.control.loseNextResponse({ method, path });
      expect((await unattended(cluster)).stderr).to.include('can safely be run again');
    }
    expectPlan(await unattended(cluster));
    expect(cluster.tokens()).to.have.length(1);
  });

  it("replaces a deleted token and a lost CA, and keeps the user's edits", async () => {
    const cluster = await start();
    await unattended(cluster, ['--account', 'robot']);
    const before = config();
    appendFileSync(configFile(), 'max_migrations: 1 # mine\ndry_run: true\n');
    cluster.simulator.control.revokeToken(before.token_id);
    rmSync(before.ca_file);
    expectPlan(await unattended(cluster));
    expect(config().token_id).to.match(/^robot@pve!/);
    expect(readFileSync(configFile(), 'utf8'))
      .to.include('max_migrations: 1 # mine')
      .and.include('dry_run: true');
  });

  it('never deletes a token that may be in use', async () => {
    const cluster = await start();
    await unattended(cluster);
    const [first] = cluster.tokens();
    expectPlan(await unattended(cluster, ['--config-file', join(files.folder, 'second.yaml')]));
    const text = readFileSync(configFile(), 'utf8');
    writeFileSync(configFile(), text.replace(/token_secret: .*/, ''));
    expect((await unattended(cluster)).stderr).to.include('no longer has token_id and token_secret');
    writeFileSync(configFile(), text.replace(/token_secret: .*/, 'token_secret: outdated'));
    expect((await unattended(cluster)).stderr).to.include(`pveum user token remove cslb@pve ${first?.id}`);
    expect(cluster.tokens()).to.have.length(2).and.deep.include(first);
  });

  it("stores an existing token without a Proxmox write, and keeps it after an admin's login", async () => {
    const cluster = await start();
    expectRejection(
      cluster,
      await unattended(cluster, ['--maintenance'], asToken(OPERATOR_TOKEN)),
      /lack Sys\.PowerMgmt on \/nodes, Pool\.Allocate/,
    );
    expectPlan(await unattended(cluster, [], asToken(OPERATOR_TOKEN)));
    expectPlan(await unattended(cluster));
    expect(config().token_id).to.equal(OPERATOR_TOKEN.id);
    expect(cluster.writes()).to.deep.equal([]);
  });

  it("uses an admin's token only to create its own", async () => {
    const cluster = await start();
    expectPlan(await unattended(cluster, [], asToken(ROOT_TOKEN)));
    expect(config().token_id).to.match(/^cslb@pve!/);
    expect(cluster.simulator.requests().at(-1)?.user).to.equal(config().token_id);
  });

  it('prints a pveum script with --dry-run, and sends nothing', async () => {
    const cluster = await start();
    const { stdout } = await unattended(cluster, ['--dry-run', '--maintenance']);
    const shell = await runCommand(
      'sh',
      ['-ec', `pveum() { printf '%s|' "$@"; echo; }\n${stdout}`],
      process.env,
    );
    expect(
      shell.stdout
        .replaceAll(/init-\w+/g, 'T')
        .trim()
        .split('\n'),
    ).to.deep.equal([
      'role|add|cslb-balance|--privs|Datastore.Audit,Pool.Audit,Sys.Audit,VM.Audit,VM.Migrate|',
      'role|add|cslb-maintenance|--privs|Pool.Allocate,Pool.Audit,Sys.PowerMgmt|',
      'role|add|cslb-sdn|--privs|SDN.Audit|',
      'role|add|cslb-shutdown|--privs|VM.PowerMgmt|',
      'user|add|cslb@pve|--comment|Created by cslb init|',
      'user|token|add|cslb@pve|T|--privsep|1|--comment|For cslb|',
      'acl|modify|/|--roles|cslb-balance,cslb-maintenance,cslb-sdn,cslb-shutdown|--users|cslb@pve|--tokens|cslb@pve!T|',
    ]);
    expect(cluster.simulator.requests()).to.deep.equal([]);
    expect(existsSync(configFile())).to.equal(false);
  });

  it('sends nothing until the certificate is confirmed, even with --yes', async () => {
    const cluster = await start();
    const env = { HOME: files.folder, CSLB_PROXMOX_PASS: ADMIN_PASSWORD, CSLB_INSECURE: '1' };
    expectRejection(cluster, await interactive(cluster, ''), /^Cancelled/);
    expectRejection(
      cluster,
      await runCslb(['init', cluster.host, '--yes'], { env }),
      new RegExp(`add --fingerprint ${cluster.fingerprint}$`),
    );
    const other = { ...cluster, fingerprint: cluster.fingerprint.replaceAll(/\w/g, 'A') };
    expect((await unattended(other, [], env)).code).to.equal(2);
    expect(cluster.simulator.requests()).to.deep.equal([]);
  });

  it('changes nothing without confirmation @core', async () => {
    const cluster = await start();
    expectRejection(cluster, await interactive(cluster, 'y', ADMIN_PASSWORD, 'n'), /^Cancelled/);
    expectRejection(cluster, await interactive(cluster, 'y', ADMIN_PASSWORD), /add --yes/);
  });

  it('tries a wrong password once', async () => {
    const cluster = await start();
    expectRejection(
      cluster,
      await interactive(cluster, 'y', 'wrong'),
      /login of root@pam: check the password/,
    );
    expect(cluster.logins()).to.equal(1);
  });

  it('sends a wrong TOTP code once, and a malformed one not at all', async () => {
    const cluster = await start({ totp: true });
    expectRejection(cluster, await unattended(cluster, ['--totp', '000000']), /wait for the next code/);
    expect(cluster.logins()).to.equal(2);
    expectRejection(cluster, await unattended(cluster, ['--totp', '123']), /6 to 8 digits/);
    expect(cluster.logins()).to.equal(3);
  });

  it('does not resend a TOTP code whose response was lost', async () => {
    const cluster = await start({ totp: true });
    const matches = { path: /ticket/ };
    cluster.simulator.control.addFault({ matches, effect: { kind: 'slow', delayMs: 0 } });
    cluster.simulator.control.loseNextResponse(matches);
    expectRejection(cluster, await unattended(cluster, ['--totp', TOTP_CODE]), /never sent twice/);
  });

  it('names the alternatives to a second factor that needs a browser', async () => {
    const cluster = await start();
    const body = JSON.stringify({
      data: { username: 'root@pam', NeedTFA: 1, ticket: 'PVE:!tfa!{"webauthn"%3A{}}:0::x' },
    });
    cluster.simulator.control.addFault({
      matches: { path: /ticket/ },
      effect: { kind: 'answer', status: 200, reason: 'OK', body },
    });
    expectRejection(cluster, await unattended(cluster), /not TOTP.*--dry-run/);
  });

  it('explains an admin without Sys.Modify', async () => {
    const privileges = ['Sys.Audit', 'User.Modify', 'Realm.AllocateUser', 'Permissions.Modify'];
    const cluster = await start({
      scenario: { users: [{ name: 'ann@pve', password: ADMIN_PASSWORD, acl: [{ path: '/', privileges }] }] },
    });
    expectRejection(
      cluster,
      await unattended(cluster, ['--proxmox-user', 'ann@pve']),
      /^ann@pve lacks Sys\.Modify on \/access: log in with the Administrator role/,
    );
  });

  it('explains a missing quorum and an unreachable host', async () => {
    const cluster = await start();
    cluster.simulator.control.setQuorate(false);
    expectRejection(cluster, await unattended(cluster), /no quorum: bring its nodes back/);
    expectRejection(
      cluster,
      await unattended({ ...cluster, host: cluster.blockedHost }),
      /cannot be reached: check HOST/,
    );
  });

  it("explains an ACME certificate, and stores its CA instead of the cluster's", async () => {
    const cluster = await start({ acme: true });
    expectRejection(
      cluster,
      await unattended(cluster),
      /ACME or custom certificate for pve1\.example.*use that name as HOST/,
    );
    expectPlan(await unattended(cluster, ['--ca-file', files.save('acme.pem', cluster.ca)]));
    expect(readFileSync(config().ca_file, 'utf8').trim()).to.equal(cluster.ca.trim());
    expect(config().proxmox_node).to.deep.equal(cluster.endpoints);
  });

  it('needs no fingerprint and stores no CA for a publicly trusted certificate', async () => {
    const cluster = await start({ acme: true });
    const env = {
      HOME: files.folder,
      CSLB_PROXMOX_PASS: ADMIN_PASSWORD,
      NODE_EXTRA_CA_CERTS: files.save('acme.pem', cluster.ca),
    };
    const { code, stderr } = await runCommand(
      process.execPath,
      [await builtMain(), 'init', cluster.host, '--yes'],
      env,
    );
    expect(code, stderr).to.equal(0);
    expect(config()).to.not.have.property('ca_file');
  });

  it('ends cleanly on Ctrl-D at the password prompt', async () => {
    const cluster = await start();
    const command = `'${process.execPath}' '${await builtMain()}' init ${cluster.host}`;
    const env = { PATH: process.env.PATH, HOME: files.folder };
    const { code, screen } = await runInTerminal(command, env, { '[y/N] ': 'y', 'root@pam: ': '\u0004' })
      .ended;
    expect(code, screen).to.equal(2);
  });

  it('leaves a user, role or file of another origin alone', async () => {
    const cluster = await start();
    const file = files.save('mine.yaml', 'tolerance: 0.3\n');
    expectRejection(cluster, await unattended(cluster, ['-c', file]), /mine\.yaml was not created by init/);
    expect(readFileSync(file, 'utf8')).to.equal('tolerance: 0.3\n');
    expectRejection(
      cluster,
      await unattended(cluster, ['--account', 'balancer']),
      /balancer@pve was not created by init/,
    );
    cluster.simulator.userConfig.roles.set('cslb-balance', [...BALANCE_PRIVILEGES, 'Sys.Modify']);
    expectRejection(cluster, await unattended(cluster), /already exists with other privileges/);
  });

  it("explains that the Debian package's configuration needs no init", async () => {
    const cluster = await start();
    const packaged = readFileSync(new URL('../../../packaging/debian/cslb.yaml', import.meta.url), 'utf8');
    const file = files.save('cslb.yaml', packaged);
    expectRejection(cluster, await unattended(cluster, ['-c', file]), /needs no token: skip init/);
    expect(readFileSync(file, 'utf8')).to.equal(packaged);
  });

  it('does not reuse the file of another cluster with the same name', async () => {
    await unattended(await start());
    expect((await unattended(await start())).stderr).to.include('not created by init for this cluster');
  });

  it('rejects invalid arguments before it connects', async () => {
    const cluster = await start();
    expectRejection(cluster, await runCslb(['init']), /needs one HOST/);
    expectRejection(
      cluster,
      await unattended(cluster, ['--account', 'PVE-cslb']),
      /does not start with 'pve'/,
    );
    expectRejection(
      cluster,
      await unattended(cluster, ['--endpoint', `${cluster.endpoints[0]}/path`]),
      /has a path/,
    );
    expect(cluster.logins()).to.equal(0);
  });

  it('accepts an address copied from a browser, and never prints a password in it', async () => {
    const cluster = await start();
    for (const host of [`${cluster.host}:8006/#v1:0`, `${cluster.endpoints[0]}/?console=kvm`]) {
      expectPlan(await unattended({ ...cluster, host }, ['--endpoint', `${cluster.host}/`]));
      expect(config().proxmox_node).to.deep.equal([cluster.endpoints[0]]);
    }
    const { stdout, stderr } = await runCslb(['init', `https://root:hunter2@${cluster.host}`, '--dry-run']);
    expect(stdout + stderr)
      .to.include('--proxmox-user')
      .and.not.include('hunter2');
  });

  it('repeats the connection options in the command that follows --dry-run', async () => {
    const flags = ['--proxmox-port', '443', '--ca-file', 'ca.pem'];
    expect((await runCslb(['init', '127.0.0.1', '--dry-run', ...flags])).stdout).to.include(flags.join(' '));
  });

  for (const backend of ['local', 'ssh']) {
    it(`needs no password with the ${backend} backend${backend === 'ssh' ? ' @root' : ''}`, async function () {
      if (backend === 'ssh') skipWithoutSsh(this);
      const cluster = await start();
      const node = await nodeEnvironment(cluster.simulator, files.folder, 'pve1');
      const reaper = createReaper(mkdtempSync(join(tmpdir(), 'cslb-sshd-')));
      try {
        const user = backend === 'ssh' ? await createSshUser(files.folder) : undefined;
        user?.configure({ pve1: (await startSshServer(user, node.env, reaper)).port });
        const args = ['init', ...(user ? ['pve1'] : []), '--proxmox-backend', backend, '--yes'];
        expectPlan(await runCslb(args, { env: { ...(user ?? node).env, HOME: files.folder } }));
        expect(config().proxmox_node).to.deep.equal(cluster.endpoints);
      } finally {
        node.stop();
        await reaper.reap();
      }
    });
  }
});
