// @extended: It is slow.
import { expect } from 'chai';
import { runCommandLine } from '../../../src/commands/command-line.ts';
import { COMMANDS } from '../../../src/commands/commands.ts';
import { recordedIo } from '../../support/commands/command-io.ts';
import { type LiveLab, liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { startTunnelProxy } from '../../support/processes/tunnel-proxy.ts';
import { labScenario } from '../../support/simulator/scenarios.ts';

const ARGS = ['balance', '--tolerance', '0.3'];

describe('when a migrated guest powers itself off, cslb balance', () => {
  const labs = liveLabs();
  const run = ({ env, clock }: LiveLab, args = ARGS) => runCslb(args, { env, clock: clock() });

  for (const [after, codes] of [
    ['1m', [1, 0, 0]],
    ['5m', [0, 1, 0]],
  ] as const) {
    it(`exits with 1 only in the run that finds it, ${after} after the migration`, async () => {
      const lab = await labs.start();
      lab.simulator.control.addHarm({ effect: 'power-off', when: 'arrival', after, times: 1 });
      const runs = [];
      for (const _ of codes) {
        runs.push(await run(lab));
        await lab.advance(900_000);
      }
      expect(runs.map(({ code }) => code)).to.deep.equal(codes);
      expect(runs.find(({ code }) => code === 1)?.stderr)
        .to.contain('may not be the cause')
        .and.contain('`qm start 101` on pve3');
    });
  }

  it('exits with 1 only once if an earlier run with --no-wait has left the migration unseen', async () => {
    const lab = await labs.start();
    lab.simulator.control.addHarm({ effect: 'power-off', when: 'arrival', after: '5m', times: 1 });
    await run(lab, [...ARGS, '--no-wait']);
    await lab.advance(900_000);
    const { code, stderr } = await run(lab, [...ARGS, '--no-wait']);
    expect(code).to.equal(1);
    expect(stderr).to.contain('may not be the cause');
    expect((await run(lab, [...ARGS, '--no-wait'])).code).to.equal(0);
  });
});

describe('when a migrated guest is paused, cslb balance', () => {
  const labs = liveLabs();
  const run = ({ env, clock }: LiveLab, args = ARGS) => runCslb(args, { env, clock: clock() });
  const posts = ({ simulator }: LiveLab) => simulator.requests().filter(({ method }) => method === 'POST');

  async function pausedAfter(after: string): Promise<LiveLab> {
    const lab = await labs.start();
    lab.simulator.control.addHarm({ effect: 'pause', when: 'arrival', after });
    return lab;
  }

  it('exits with 1 if that happens within 90 seconds, and so does every later run until the guest runs again', async () => {
    const lab = await pausedAfter('1m');
    const first = await run(lab, [...ARGS, '-o', 'json', '-q']);
    const report = JSON.parse(first.stdout);
    expect(first.code).to.equal(1);
    expect(report.good).to.equal(false);
    expect(report.migrations.map(({ outcome }: { outcome: string }) => outcome)).to.deep.equal(['Failed']);

    await lab.advance(3_600_000);
    for (const args of [ARGS, [...ARGS, '--no-wait'], [...ARGS, '--dry-run']]) {
      const next = await run(lab, args);
      expect(next.code, args.join(' ')).to.equal(1);
      expect(next.stderr).to.contain('is paused on pve3 after its migration from pve1 to pve3');
      expect(next.stderr).to.contain('`qm resume 101`');
    }
    expect(posts(lab)).to.have.lengthOf(1);

    lab.simulator.control.actAsUser(101, 'resume');
    await lab.advance(60_000);
    expect(await run(lab)).to.deep.include({ code: 0, stderr: '' });
  });

  for (const flag of ['--wait', '--no-wait']) {
    it(`exits with 1 in its next run (${flag}) if that happened after the first run had ended`, async () => {
      const lab = await pausedAfter('5m');
      expect((await run(lab)).code).to.equal(0);
      await lab.advance(900_000);
      expect((await run(lab, [...ARGS, flag])).code).to.equal(1);
      expect(posts(lab)).to.have.lengthOf(1);
    });
  }

  it("prints a command for accepting the harm, which omits the token's secret and starts no migration", async () => {
    const lab = await pausedAfter('10s');
    const secret = lab.env.CSLB_TOKEN_SECRET ?? '';
    const { stderr } = await run(lab, [...ARGS, '--token-secret', secret, `--token-secret=${secret}`]);
    const [, command = ''] = /`cslb (balance [^`]*)`/.exec(stderr) ?? [];
    expect(command).to.match(/^balance --tolerance 0\.3 --accept-harm \S+$/);

    expect(await run(lab, command.split(' '))).to.deep.include({
      code: 0,
      stdout: 'Accepted 1 harmed guest.\n',
    });
    expect(posts(lab)).to.have.lengthOf(1);
    expect((await run(lab)).code).to.equal(0);
    const targets = lab.simulator.cluster.tasks().map(({ target }) => target);
    expect(targets.filter((target) => target === 'pve3')).to.have.lengthOf(1);
  });

  it('names localhost in that command if the run has implied it, so that the command finds no other cluster', async () => {
    const lab = await pausedAfter('10s');
    const { CSLB_PROXMOX_NODE: _, ...login } = lab.env;
    const env = { ...login, CSLB_PROXMOX_PORT: String(lab.simulator.port) };
    const io = recordedIo({ env, clock: lab.clock() });
    const { openProxmox: open = expect.fail('The test has no client.') } = io;
    const endpoints = [lab.simulator.url];
    await runCommandLine(
      ARGS,
      { ...io, openProxmox: (options) => open({ ...options, endpoints }) },
      COMMANDS,
    );
    expect(io.written.stderr).to.include(
      '`cslb balance --tolerance 0.3 --proxmox-node localhost --accept-harm ',
    );
  });

  it('prints no password of --proxmox-proxy, neither in its JSON nor on stderr', async () => {
    const lab = await pausedAfter('10s');
    const proxy = await startTunnelProxy(lab.simulator.port);
    try {
      const url = `http://ops:hunter2@127.0.0.1:${proxy.port}`;
      const { stdout, stderr } = await run(lab, [...ARGS, '--proxmox-proxy', url, '-o', 'json']);
      expect(stdout + stderr)
        .to.include('--accept-harm')
        .and.not.to.include('hunter2');
    } finally {
      await proxy.close();
    }
  });

  it('still exits with 1 if the guest was listed as harmed after the time given to --accept-harm', async () => {
    const lab = await pausedAfter('10s');
    await run(lab);
    const { code, stderr } = await run(lab, [...ARGS, '--accept-harm', '2020-01-01T00:00:00Z']);
    expect(code).to.equal(1);
    expect(stderr).to.contain('still listed as harmed (101)');
  });
});

describe('when a migrated VM has left its target between two runs, cslb balance', () => {
  const labs = liveLabs();
  const run = ({ env, clock }: LiveLab, args = ARGS) => runCslb(args, { env, clock: clock() });

  it('raises no alarm if a user has moved the VM, and then stopped it', async () => {
    const lab = await labs.start();
    expect((await run(lab)).code).to.equal(0);
    lab.simulator.control.moveGuest(101, 'pve2');
    lab.simulator.control.actAsUser(101, 'stop');
    await lab.advance(900_000);
    expect(await run(lab)).to.deep.include({ code: 0, stderr: '' });
  });

  it('exits with 1 if the VM has crashed, and HA could start it only on another node', async () => {
    const { guests = [] } = labScenario();
    const lab = await labs.start({
      guests: guests.map((guest) => (guest.vmid === 101 ? { ...guest, ha: { state: 'started' } } : guest)),
    });
    const { control, cluster } = lab.simulator;
    expect((await run(lab)).code).to.equal(0);
    expect(cluster.nodeOf(101)).to.equal('pve3');
    control.failStarts('pve3');
    control.setGuestStatus(101, 'stopped');
    await lab.advance(900_000);
    const { code, stderr } = await run(lab);
    expect(code).to.equal(1);
    expect(stderr).to.match(/failed to start on pve3 .* but started on another node. It is now on pve[12]/);
  });
});

describe('when a target panics between two runs, cslb balance', () => {
  const labs = liveLabs();
  const run = ({ env, clock }: LiveLab, args = ARGS) => runCslb(args, { env, clock: clock() });

  it('exits with 1 until the harm is accepted, and then plans no migration to the node until it is rebooted', async () => {
    const lab = await labs.start();
    const { control } = lab.simulator;
    expect((await run(lab)).code).to.equal(0);
    control.panic('pve3');
    await lab.advance(900_000);
    const { code, stderr } = await run(lab);
    expect(code).to.equal(1);
    expect(stderr).to.contain('pve3 went down with it');

    const [, command = ''] = /`cslb (balance [^`]*)`/.exec(stderr) ?? [];
    expect((await run(lab, command.split(' '))).code).to.equal(0);
    await lab.advance(3_600_000);
    const laterRun = await run(lab);
    expect(laterRun.code).to.equal(0);
    expect(laterRun.stdout.replaceAll(/\s+/g, ' '))
      .to.contain('once the cause is fixed, reboot the node')
      .and.not.contain('retry-nodes');

    // The guest's load on pve1 gives the next plans a reason to fill pve3.
    control.moveGuest(101, 'pve1');
    control.actAsUser(101, 'start');
    await lab.advance(900_000);
    const plan = async () => (await run(lab, ['balance', '--dry-run'])).stdout;
    expect(await plan())
      .to.contain('→ pve2')
      .and.not.contain('→ pve3');
    control.reboot('pve3');
    await lab.advance(900_000);
    expect(await plan()).to.contain('→ pve3');
  });
});
