// @extended: It is slow.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { takeFileLock } from '../../../src/commands/state/file-lock.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import {
  guestsOn,
  HOUR_MS,
  LOCAL_CONTAINER,
  MIB,
  NODES,
  openScheduledSite,
  type ScheduledSite,
} from '../../support/commands/scheduled-site.ts';

const UNEVEN = [...guestsOn('pve1', 100, [5, 5, 5, 5, 5]), ...guestsOn('pve2', 200, [2])];

/** Runs a command that has to succeed, and returns its output on one line. */
async function text(site: ScheduledSite, ...args: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await site.run(args);
  expect(code, stderr).to.equal(0);
  expect(stdout).to.not.match(/kubectl|operator|namespace/);
  return stdout.replaceAll(/\s+/g, ' ');
}

async function json(site: ScheduledSite, ...args: readonly string[]) {
  return JSON.parse((await site.run([...args, '--output', 'json'])).stdout);
}

/** Expects `status` to have the simulator's guests on each node, and `history` its migration tasks. */
async function expectTrueViews(site: ScheduledSite): Promise<void> {
  const guests = site.simulator.cluster.guests();
  const [{ nodes }] = (await json(site, 'status')).policies;
  expect(nodes.map((node: { guests: number }) => node.guests)).to.deep.equal(
    ['pve1', 'pve2', 'pve3'].map((name) => guests.filter(({ node }) => node === name).length),
  );
  const [{ history, totals }] = (await json(site, 'history', '--since', '8d')).clusters;
  const tasks = site.migrationTasks();
  expect(history.map(({ upid }: { upid: string }) => upid)).to.have.members(tasks.map(({ upid }) => upid));
  expect(totals.migrations).to.equal(tasks.length).and.be.above(0);
}

describe('cslb status, history and why', () => {
  const labs = liveLabs();
  const stateFolder = () => join(labs.folder, '.local/state/cslb');
  const stateFile = () =>
    join(stateFolder(), readdirSync(stateFolder()).find((name) => name.endsWith('.json')) ?? '');

  it("agree with the simulator after a week of the guide's crontab line, which reminds at most once a day @search", async () => {
    const containers = guestsOn('pve3', 300, [9, 9, 9, 9], {
      ...LOCAL_CONTAINER,
      demand: { cpu: 0.1, memory: '1Gi' },
    });
    const site = await openScheduledSite(labs, { guests: [...UNEVEN, ...containers] });
    const { control } = site.simulator;
    site.setMode('Automatic');
    control.failNextMigration(100, 'migration aborted');
    const mails = await site.mailsDuring(7 * 24, 0.25, (hour) => {
      if (hour === 72) for (const { vmid } of containers) control.setDemand(vmid, { memory: 7_400 * MIB });
    });

    const [failure, ...reminders] = mails;
    expect(failure).to.include({ code: 1 });
    expect(failure?.stderr).to.match(/g100.*Failed/);
    expect(reminders.map(({ code }) => code)).to.have.members(reminders.map(() => 0));
    const overloads = reminders.filter(({ stderr }) => stderr.includes('which now affects pve3'));
    expect(overloads.map(({ hour }) => Math.floor(hour / 24))).to.deep.equal([4, 5, 6]);
    for (const [at, { hour }] of reminders.entries())
      expect(hour - (reminders[at - 1]?.hour ?? -24)).to.be.at.least(24);
    await expectTrueViews(site);
    expect(await text(site, 'status')).to.match(
      /lab is not balanced.*cannot leave pve3.*containers: Restart/,
    );
    expect(await text(site, 'history', '--since', '7d')).to.match(/Total: \d+ migrations \(1 failed\)/);
  });

  it('show the present loads and the totals right after a run', async () => {
    const site = await openScheduledSite(labs, { guests: UNEVEN });
    await site.run(['balance'], ['y']);
    await expectTrueViews(site);
    const { imbalance } = await json(site, 'plan');
    const [status] = (await json(site, 'status')).policies;
    expect(Number.parseFloat(status.imbalance)).to.be.closeTo(100 * imbalance.value, 0.1);
    expect(await text(site, 'status')).to.include('lab is balanced.');

    const count = site.migrationTasks().length;
    const [{ totals }] = (await json(site, 'history', '--since', '7d')).clusters;
    expect(totals).to.include({ failures: 0, unknownDowntimes: 0 });
    expect(totals.copiedMemoryBytes).to.be.closeTo(count * 4_900 * MIB, count * 100 * MIB);
    expect(totals.downtimeSeconds).to.be.within(0.001, 1);
    expect(await text(site, 'history', '--since', '7d')).to.match(
      /The record is shorter than this period.*Total: \d migrations \(0 failed\), \d+ms of downtime, \S+Gi of memory copied/,
    );
    await site.advance(2 * HOUR_MS);
    expect(await text(site, 'history', '--since', '1h')).to.equal(
      'The history has no migration from the last 1h. ',
    );
  });

  it('answer before any run, and why agrees with cslb plan', async () => {
    const guests = [...UNEVEN, ...guestsOn('pve1', 110, [1], { storage: 'local-zfs', name: 'db' })];
    const site = await openScheduledSite(labs, { guests });
    expect(await text(site, 'status')).to.match(/lab is not balanced.*No run of cslb balance is recorded/);
    const [{ vmid, target }] = (await json(site, 'plan')).migrations;
    expect(await text(site, 'why', String(vmid)))
      .to.include(`to ${target}`)
      .and.not.include('stays');
    expect(await text(site, 'why', 'db')).to.match(/db \(110\) stays on pve1: .*local/);
    expect(await site.run(['why', '999'])).to.include({ code: 2 });
    expect(await site.run(['why'])).to.include({ code: 2 });
  });

  it('say in why that a suspended policy runs no plan, and give no reason without quorum', async () => {
    const site = await openScheduledSite(labs, { guests: UNEVEN });
    site.addToSpec('suspend: true');
    expect(await text(site, 'why', '100')).to.include('The policy is suspended');
    site.simulator.control.setQuorate(false);
    await site.advance(60_000);
    expect(await site.run(['why', '100'])).to.include({ code: 1, stdout: '' });
    expect(await text(site, 'status')).to.include('The cluster has no quorum');
  });

  it('say in status that the cluster is being balanced while one migration is in flight', async () => {
    const site = await openScheduledSite(labs, { guests: guestsOn('pve1', 100, [9, 9]) });
    await site.run(['balance', '--no-wait'], ['y']);
    expect((await json(site, 'status')).policies[0]).to.include({ activity: 'Migrating' });
    expect(await text(site, 'status')).to.include('lab is being balanced. 1 guest is on its way.');
  });

  it('drop the stored result from status if the last run has ended while settling', async () => {
    const site = await openScheduledSite(labs, { guests: UNEVEN });
    await site.cron();
    expect(await text(site, 'status')).to.include('The last run found this');
    const state = JSON.parse(readFileSync(stateFile(), 'utf8'));
    writeFileSync(
      stateFile(),
      JSON.stringify({ ...state, status: { ...state.status, activity: 'Settling' } }),
    );
    expect((await json(site, 'status')).policies[0]).to.include({ activity: 'Idle' });
    expect(await text(site, 'status'))
      .to.include('lab is not balanced')
      .and.not.include('The last run found this');
  });

  it('show Balanced as Unknown in status without quorum', async () => {
    const site = await openScheduledSite(labs, { guests: UNEVEN });
    site.simulator.control.setQuorate(false);
    await site.advance(60_000);
    expect(await text(site, 'status')).to.include('Balanced Unknown');
  });

  it('change nothing, and work while another run holds the lock', async () => {
    const site = await openScheduledSite(labs, { guests: UNEVEN });
    await site.run(['balance'], ['y']);
    const moved = site.simulator.cluster.guests().find(({ vmid, node }) => vmid < 200 && node !== 'pve1');
    const stored = readFileSync(stateFile(), 'utf8');
    const writes = () => site.simulator.requests().filter(({ method }) => method !== 'GET').length;
    const writeCount = writes();
    const lock = takeFileLock(stateFile());
    try {
      const { code, stderr } = await site.cron();
      expect([code, stderr]).to.deep.equal([1, 'Another run of cslb is in progress on this cluster.\n']);
      await text(site, 'status');
      await text(site, 'history');
      expect(await text(site, 'why', String(moved?.vmid))).to.match(/last migration.*from pve1.*Succeeded/);
    } finally {
      await lock?.release();
    }
    expect([readFileSync(stateFile(), 'utf8'), writes()]).to.deep.equal([stored, writeCount]);
  });

  it('name a waiting plan with its command, and an offline node with its guests', async () => {
    const site = await openScheduledSite(labs, { guests: UNEVEN });
    await site.cron();
    expect(await text(site, 'status')).to.match(/has a plan for you.*Approve it with: cslb balance /);
    site.simulator.control.setNodeOffline('pve2');
    await site.advance(120_000);
    expect(await text(site, 'status')).to.match(/pve2 is offline.*This affects 1 guest: g200/);
  });

  it('name a harmed guest with a command of cslb that accepts it', async () => {
    const site = await openScheduledSite(labs, { guests: UNEVEN });
    site.simulator.control.addHarm({ effect: 'io-error', when: 'arrival', after: '20s' });
    expect((await site.run(['balance'], ['y'])).code).to.equal(1);
    expect(await text(site, 'why', '200')).to.include('cslb balance --accept-harm');
    const [, command = ''] = /cslb (balance --accept-harm [\w:-]+)/.exec(await text(site, 'status')) ?? [];
    expect((await site.run(command.split(' '), [])).code).to.equal(0);
    expect(await text(site, 'status')).to.not.include('--accept-harm');
  });

  it('say first that an interrupted reboot waits for its command, and advise no other reboot', async () => {
    const site = await openScheduledSite(labs, { guests: guestsOn('pve1', 100, [2]) });
    site.simulator.control.installKernel('pve1', '7.0.9-1-pve');
    const args = ['reboot', '--only-if', 'KernelOutdated', '--yes'];
    await site.runUntil(args, () => site.simulator.cluster.nodeOf(100) !== 'pve1');
    expect(await text(site, 'status'))
      .to.match(/^The maintenance \S+ goes on only while your `cslb reboot` runs.*repeat it/)
      .and.not.include('cslb reboot pve1');
    expect((await site.run(args)).code).to.equal(0);
    expect(await text(site, 'status')).to.not.include('goes on only');
  });

  it('call the record short only if the first run was within the period', async () => {
    const guests = NODES.flatMap(({ name }, at) => guestsOn(name, 100 + at, [2]));
    const site = await openScheduledSite(labs, { guests });
    expect(await text(site, 'history', '--since', '30d')).to.include('No run of cslb balance is recorded in');
    await site.mailsDuring(8 * 24, 24);
    for (const options of [[], ['--policy', site.policyFile]]) {
      const history = (period: string) => text(site, 'history', '--since', period, ...options);
      expect(await history('6d')).to.equal('The history has no migration from the last 6d. ');
      expect(await history('9d')).to.include('The record is shorter');
    }
  });

  it('say what the totals leave out after a reboot with containers on local disks', async () => {
    const site = await openScheduledSite(labs, { guests: guestsOn('pve1', 100, [2], LOCAL_CONTAINER) });
    await site.run(['reboot', 'pve1', '--yes', '--restart-containers', '--copy-local-disks']);
    expect(await text(site, 'history')).to.match(
      /Total: 2 migrations \(0 failed\), at least \d+s of downtime\. The downtime of 1 reboot is unknown\. $/,
    );
  });

  it('say in why where a stopped guest could go', async () => {
    const site = await openScheduledSite(labs, { guests: guestsOn('pve1', 100, [2], { status: 'stopped' }) });
    expect(await text(site, 'why', '100'))
      .to.match(/it is stopped.*could go to pve2 or pve3/)
      .and.not.include('has not been read');
  });

  // On a large cluster, `cslb plan` examines no guest that it does not move, but `why` has to examine its guest.
  for (const [count, examinationRequests] of [
    [30, 0],
    [700, 12],
  ] as const)
    it(`send the requests of cslb plan at most, and ${examinationRequests} more for why, on a balanced cluster of ${count} guests`, async () => {
      const nodes = NODES.map((node) => ({ ...node, cpus: 128, memory: '1Ti' }));
      const sizes = Array(Math.ceil(count / 3)).fill(1);
      const guests = nodes.flatMap(({ name }, at) => guestsOn(name, 1_000 * (at + 1), sizes));
      const site = await openScheduledSite(labs, { nodes, guests });
      await site.cron();
      async function requestsOf(...args: readonly string[]): Promise<number> {
        const before = site.simulator.requests().length;
        expect((await site.run(args)).code).to.equal(0);
        return site.simulator.requests().length - before;
      }
      const limit = await requestsOf('plan');
      expect(await requestsOf('status')).to.be.within(1, limit);
      expect(await requestsOf('history')).to.be.within(1, limit);
      expect(await requestsOf('why', '1000')).to.be.within(1, limit + examinationRequests);
    });

  it('include a drain, and keep the migrations and reboots of maintenances that are over', async () => {
    const site = await openScheduledSite(labs, { guests: guestsOn('pve1', 100, [2]) });
    expect((await site.run(['reboot', 'pve1', '--yes'])).code).to.equal(0);
    await site.advance(HOUR_MS);
    expect((await site.run(['drain', 'pve1', '--yes'])).code).to.equal(0);
    expect(await text(site, 'status')).to.match(/pve1 of lab is drained/);
    expect((await site.run(['drain', '--end', '--return'])).code).to.equal(0);
    await site.cron();
    await expectTrueViews(site);
    expect(await text(site, 'history')).to.match(
      /Requested by NodeMaintenance reboot-.*NodeMaintenance drain-.*REBOOT OF.* pve1 .*Succeeded.*Total: 4 migrations/,
    );
  });
});
