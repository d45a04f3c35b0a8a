// @extended: It is slow.

import fs, { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { mock } from 'node:test';
import { expect } from 'chai';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { type CslbRun, runCslb } from '../../support/commands/run-cslb.ts';
import { withNodeShells } from '../../support/proxmox-node/simulated-nodes.ts';
import { pvePost } from '../../support/simulator/pve-request.ts';

const POLICY = readFileSync(new URL('../../../packaging/debian/policy.yaml', import.meta.url), 'utf8');
const TIMER_INTERVAL_MS = 15 * 60_000;

describe("cslb balance --shared-state on several nodes, with the Debian package's policy", () => {
  const labs = liveLabs();

  async function startNodes(mode = 'Automatic') {
    const scenario = withNodeShells();
    const lab = await labs.start(scenario);
    // Like pvesh, the runs act as root@pam.
    const login = {
      CSLB_PROXMOX_PASS: scenario.users?.find(({ name }) => name === 'root@pam')?.password ?? '',
      CSLB_CA_FILE: lab.env.CSLB_CA_FILE ?? '',
    };
    const envOf = (node: string) => ({
      ...login,
      CSLB_PROXMOX_NODE: lab.simulator.urls[node] ?? '',
      XDG_STATE_HOME: join(labs.folder, node),
    });
    const mountPoint = join(labs.folder, 'pve');
    mkdirSync(join(mountPoint, 'priv'), { recursive: true });
    labs.save('pve/.members', '{}');
    const policy = labs.save('policy.yaml', POLICY.replace('mode: DryRun', `mode: ${mode}`));
    const runOn = (node: string, args: readonly string[] = [], sleep = lab.advance) =>
      runCslb(['balance', '--shared-state', mountPoint, '--policy', policy, ...args], {
        env: envOf(node),
        clock: lab.clock(sleep),
      });
    const migrated = () =>
      lab.simulator
        .requests()
        .flatMap(({ method, path }) =>
          method === 'POST' && path.endsWith('/migrate') ? [Number(/(\d+)\/migrate$/.exec(path)?.[1])] : [],
        );
    return { ...lab, mountPoint, policy, envOf, runOn, migrated };
  }

  /** Starts a cluster whose imbalance one node has seen for longer than the stabilization window. */
  async function startStabilized() {
    const nodes = await startNodes();
    expect(await nodes.runOn('pve3')).to.include({ code: 0, stderr: '' });
    expect(nodes.migrated()).to.deep.equal([]);
    await nodes.advance(TIMER_INTERVAL_MS);
    return nodes;
  }

  it('skips the run without failing while another node balances', async () => {
    const { runOn, advance, migrated, mountPoint } = await startStabilized();
    let second: CslbRun | undefined;
    const first = await runOn('pve1', ['-m', '1'], async (milliseconds) => {
      second ??= await runOn('pve2', ['-o', 'json']);
      await advance(milliseconds);
    });
    expect(first).to.include({ code: 0, stderr: '' });
    expect(second).to.include({ code: 0, stderr: 'Another run of cslb is in progress on this cluster.\n' });
    expect(JSON.parse(second?.stdout ?? '')).to.deep.include({ good: true, plan: null, migrations: [] });
    expect(migrated()).to.have.length(1);
    expect(readdirSync(join(mountPoint, 'priv', 'lock'))).to.deep.equal([]);
  });

  it('fails with --accept-harm while another node balances, because nothing was accepted', async () => {
    const { runOn, advance } = await startStabilized();
    let second: CslbRun | undefined;
    await runOn('pve1', ['-m', '1'], async (milliseconds) => {
      second ??= await runOn('pve2', ['--accept-harm', '2026-01-01T00:00:00Z']);
      await advance(milliseconds);
    });
    expect(second?.code).to.equal(1);
    expect(second?.stderr).to.contain('Nothing was accepted');
  });

  it('follows a migration that another node started', async () => {
    const { runOn, migrated } = await startStabilized();
    await runOn('pve1', ['-m', '1', '--no-wait']);
    const [vmid] = migrated();
    expect((await runOn('pve2')).stdout).to.match(new RegExp(`/${vmid} .*: Migrated`));
    expect(migrated().filter((each) => each === vmid)).to.have.length(1);
  });

  it('respects the cooldown that another node started', async () => {
    const { simulator, runOn, advance, migrated } = await startStabilized();
    await runOn('pve1', ['-m', '1']);
    const [vmid = 0] = migrated();
    // An admin moves the guest back.
    await pvePost(simulator, `/nodes/${simulator.cluster.nodeOf(vmid)}/qemu/${vmid}/migrate`, {
      target: 'pve1',
      online: '1',
    });
    const others = simulator.cluster.guests().filter((guest) => guest.vmid !== vmid);
    const onlyThatGuest = others.flatMap((guest) => ['--exclude-vmid', String(guest.vmid)]);
    const counts: number[] = [];
    for (let run = 0; run < 5; run += 1) {
      await advance(TIMER_INTERVAL_MS);
      await runOn('pve2', onlyThatGuest);
      counts.push(migrated().length);
    }
    expect(counts.slice(0, 3)).to.deep.equal([2, 2, 2]);
    expect(migrated()).to.deep.equal([vmid, vmid, vmid]);
  });

  it('migrates on one node only if three start together', async () => {
    const { runOn, advance, migrated } = await startStabilized();
    const skipped = Promise.withResolvers<void>();
    let ended = 0;
    const codes = await Promise.all(
      ['pve1', 'pve2', 'pve3'].map(async (node) => {
        const { code } = await runOn(node, ['-m', '1'], (ms) => skipped.promise.then(() => advance(ms)));
        ended += 1;
        if (ended === 2) skipped.resolve();
        return code;
      }),
    );
    expect(codes).to.deep.equal([0, 0, 0]);
    expect(migrated()).to.have.length(1);
  });

  it('starts a cooldown for a guest that an admin migrated as root@pam', async () => {
    const { runOn, envOf, clock, advance, migrated, mountPoint } = await startStabilized();
    await runCslb(['balance', '--strategy', 'Optimize', '-m', '1'], { env: envOf('pve2'), clock: clock() });
    const [vmid] = migrated();
    await advance(TIMER_INTERVAL_MS);
    await runOn('pve3', ['--exclude-type', 'qemu']);
    const directory = join(mountPoint, 'priv', 'cslb');
    const { status } = JSON.parse(readFileSync(join(directory, ...readdirSync(directory)), 'utf8'));
    expect(status).to.nested.include({ 'cooldowns[0].vmid': vmid, 'departures[0].vmid': vmid });
  });

  it('starts no further migration once the policy is suspended', async () => {
    const { runOn, advance, migrated, policy } = await startStabilized();
    const suspended = `${readFileSync(policy, 'utf8')}  suspend: true\n`;
    const { code, stdout, stderr } = await runOn(
      'pve1',
      ['--strategy', 'Optimize', '--tolerance', '0.01'],
      (milliseconds) => {
        writeFileSync(policy, suspended);
        return advance(milliseconds);
      },
    );
    expect(migrated()).to.have.length(1);
    expect(stdout + stderr)
      .to.include('policy.yaml was changed')
      .and.include('1 of 1 migration succeeded');
    expect([code, (await runOn('pve2')).code, migrated().length]).to.deep.equal([0, 0, 1]);
  });

  it('starts no migration if the policy that it read was an edit that has been reverted', async () => {
    const { runOn, migrated, policy } = await startStabilized();
    const automatic = readFileSync(policy, 'utf8');
    writeFileSync(policy, POLICY);
    const edited = `${policy}.edited`;
    writeFileSync(edited, automatic);
    const { createReadStream } = fs;
    const reading = mock.method(fs, 'createReadStream', (file: string) =>
      createReadStream(file === policy ? edited : file),
    );
    syncBuiltinESMExports();
    const { stdout, stderr } = await runOn('pve1').finally(() => {
      reading.mock.restore();
      syncBuiltinESMExports();
    });
    expect(migrated()).to.deep.equal([]);
    expect(stdout + stderr).to.include('policy.yaml was changed');
  });

  it('does not watch a policy from standard input', async () => {
    const { envOf, clock, advance, migrated, mountPoint, policy } = await startStabilized();
    const options = { env: envOf('pve1'), clock: clock(advance), stdin: readFileSync(policy, 'utf8') };
    await runCslb(['balance', '--shared-state', mountPoint, '--policy', '-'], options);
    expect(migrated()).not.to.deep.equal([]);
  });

  it('leaves the mount point empty while pve-cluster restarts, and then continues', async () => {
    const { runOn, advance, mountPoint } = await startStabilized();
    const unmounted = `${mountPoint}.unmounted`;
    let left: readonly string[] | undefined;
    const steps = [
      async () => {
        renameSync(mountPoint, unmounted);
        mkdirSync(mountPoint);
        await advance(TIMER_INTERVAL_MS);
      },
      async () => {
        left = readdirSync(mountPoint);
        rmSync(mountPoint, { recursive: true });
        renameSync(unmounted, mountPoint);
      },
    ];
    const result = await runOn('pve1', ['-m', '1'], (ms) => steps.shift()?.() ?? advance(ms));
    expect(left ?? readdirSync(mountPoint)).to.deep.equal([]);
    expect(result.stderr).to.match(/systemctl status pve-cluster.* Retrying/);
    expect(result.stdout).to.include('1 of 1 migration succeeded');
  });

  it('fails without quorum, even if it still sees the lock of another node', async () => {
    const { simulator, runOn, advance, mountPoint } = await startStabilized();
    mkdirSync(join(mountPoint, 'priv', 'lock', 'cslb'));
    for (const node of ['pve1', 'pve2']) simulator.control.setNodeOffline(node);
    labs.save('pve/.members', '{"nodename": "pve3", "cluster": {"name": "lab", "nodes": 3, "quorate": 0}}');
    await advance(TIMER_INTERVAL_MS);
    const { code, stderr } = await runOn('pve3');
    expect(`${code} ${stderr}`).to.match(/^1 .*no quorum/);
  });

  it('reports a migration whose source node died, and does not request it again', async () => {
    const { simulator, runOn, advance, migrated } = await startStabilized();
    await runOn('pve1', ['-m', '1', '--no-wait']);
    const [vmid] = migrated();
    simulator.control.setNodeOffline('pve1');
    await advance(TIMER_INTERVAL_MS);
    const result = await runOn('pve2', [], () => advance(TIMER_INTERVAL_MS));
    expect(result.code).to.equal(1);
    expect(result.stderr).to.include('Unknown: pve1 went offline during the migration');
    expect(migrated().filter((each) => each === vmid)).to.have.length(1);
  });

  it('neither migrates nor writes in mode DryRun', async () => {
    const { runOn, migrated, mountPoint } = await startNodes('DryRun');
    expect((await runOn('pve1')).stdout).to.include('Plan, imbalance');
    expect([...migrated(), ...readdirSync(join(mountPoint, 'priv'), { recursive: true })]).to.deep.equal([
      'lock',
    ]);
  });

  for (const mode of ['DryRun', 'Automatic']) {
    it(`sends no request in mode ${mode} while another node holds the lock, except with --dry-run`, async () => {
      const { simulator, runOn, mountPoint } = await startNodes(mode);
      mkdirSync(join(mountPoint, 'priv', 'lock', 'cslb'), { recursive: true });
      const stdout = 'Another run of cslb is in progress on this cluster.\n';
      expect(await runOn('pve2')).to.deep.equal({ code: 0, stdout, stderr: '' });
      expect(simulator.requests()).to.deep.equal([]);
      expect((await runOn('pve2', ['--dry-run'])).stdout).to.include('Plan, imbalance');
    });
  }

  it('releases the lock if the login fails', async () => {
    const { runOn, mountPoint } = await startNodes();
    const { code } = await runOn('pve1', ['--password-file', join(mountPoint, 'missing')]);
    expect([code, ...readdirSync(join(mountPoint, 'priv', 'lock'))]).to.deep.equal([2]);
  });

  it('prints a plan that needs approval on only one node a day', async () => {
    const { runOn, advance } = await startNodes('Approve');
    await runOn('pve3', ['--quiet']);
    await advance(TIMER_INTERVAL_MS);
    expect((await runOn('pve1', ['--quiet'])).code).to.equal(3);
    expect(await runOn('pve2', ['--quiet'])).to.deep.equal({ code: 0, stdout: '', stderr: '' });
  });

  it("shows one node's migrations in cslb history on another node, by the package's configuration file", async () => {
    const { runOn, envOf, clock, migrated, mountPoint, policy } = await startStabilized();
    await runOn('pve1');
    const config = labs.save('cslb.yaml', `shared_state: ${mountPoint}\npolicy: ${policy}\n`);
    const args = ['history', '--config-file', config, '--output', 'json'];
    const { stdout } = await runCslb(args, { env: envOf('pve2'), clock: clock() });
    const [{ history }] = JSON.parse(stdout).clusters;
    expect(history.map(({ vmid }: { vmid: number }) => vmid)).to.have.members(migrated()).and.not.be.empty;
  });

  it('rejects a second state file and an unmounted file system', async () => {
    const { runOn, mountPoint } = await startNodes();
    const errorOf = ({ code, stderr }: CslbRun) => `${code} ${stderr}`;
    expect(errorOf(await runOn('pve1', ['--state', 'other.json']))).to.match(/^2 .*cannot be combined/);
    rmSync(join(mountPoint, '.members'));
    expect(errorOf(await runOn('pve1'))).to.match(/^2 .*is not mounted/);
    expect(readdirSync(join(mountPoint, 'priv'))).to.deep.equal([]);
  });
});
