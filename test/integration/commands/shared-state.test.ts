import { mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { type CslbRun, runCslb } from '../../support/commands/run-cslb.ts';
import { pvePost } from '../../support/simulator/pve-request.ts';

const POLICY = readFileSync(new URL('../../../packaging/debian/policy.yaml', import.meta.url), 'utf8');
const TIMER_INTERVAL_MS = 15 * 60_000;

describe("cslb balance --shared-state on several nodes, with the Debian package's policy", () => {
  const labs = liveLabs();

  async function startNodes(mode = 'Automatic') {
    const lab = await labs.start();
    const mountPoint = join(labs.folder, 'pve');
    mkdirSync(join(mountPoint, 'priv'), { recursive: true });
    labs.save('pve/.members', '{}');
    const policy = labs.save('policy.yaml', POLICY.replace('mode: DryRun', `mode: ${mode}`));
    const runOn = (node: string, args: readonly string[] = [], sleep = lab.advance) =>
      runCslb(['balance', '--shared-state', mountPoint, '--policy', policy, ...args], {
        env: { ...lab.env, XDG_STATE_HOME: join(labs.folder, node) },
        clock: lab.clock(sleep),
      });
    const migrated = () =>
      lab.simulator
        .requests()
        .flatMap(({ method, path }) =>
          method === 'POST' ? [Number(/(\d+)\/migrate$/.exec(path)?.[1])] : [],
        );
    return { ...lab, mountPoint, runOn, migrated };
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

  it('neither migrates nor writes in mode DryRun', async () => {
    const { runOn, migrated, mountPoint } = await startNodes('DryRun');
    expect((await runOn('pve1')).stdout).to.include('Plan, imbalance');
    expect([...migrated(), ...readdirSync(join(mountPoint, 'priv'))]).to.deep.equal([]);
  });

  it('rejects mode Approve, a second state file and an unmounted file system', async () => {
    const { runOn, mountPoint } = await startNodes('Approve');
    const errorOf = ({ code, stderr }: CslbRun) => `${code} ${stderr}`;
    expect(errorOf(await runOn('pve1'))).to.match(/^2 .*Approve needs the Kubernetes operator/);
    expect(errorOf(await runOn('pve1', ['--state', 'other.json']))).to.match(/^2 .*cannot be combined/);
    rmSync(join(mountPoint, '.members'));
    expect(errorOf(await runOn('pve1'))).to.match(/^2 .*is not mounted/);
    expect(readdirSync(join(mountPoint, 'priv'))).to.deep.equal([]);
  });
});
