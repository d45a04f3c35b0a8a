// @extended
import { expect } from 'chai';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import { APPROVE } from '../../../src/api/resource.ts';
import { MINUTE_MS } from '../../support/closed-loop/balanced-cluster.ts';
import { sitesWithPast } from '../../support/closed-loop/site-with-past.ts';
import { container, ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';
import { runBackupsOn } from '../../support/simulator/backup-scheduler.ts';

/** A Sunday at 01:00. */
const JOB_TIME = Date.UTC(2026, 0, 4, 1);
const WEEKLY = { id: 'weekly', schedule: 'sun 01:00' };
const WINDOWS = [{ schedule: '0 1 * * *', duration: '4h' }];
const NAMED = "backup job 'weekly', scheduled for 2026-01-04T01:00:00Z, is pending";

/** Returns three nodes of 64 GiB with so many VMs of 8 GiB, each of which migrates for over a minute. */
function clusterWith(
  backupJobs: ScenarioDocument['backupJobs'] = [],
  counts = [6, 3, 1],
  version: '8.4' | '9.2' = '9.2',
) {
  const guests = counts.flatMap((length, node) =>
    Array.from({ length }, (_, at) =>
      vm(100 * (node + 1) + at, `pve${node + 1}`, 8, { demand: { cpu: 0.1, memory: '7600Mi' } }),
    ),
  );
  return ordinaryCluster(guests, {
    migrationBandwidth: '112Mi',
    backupJobs,
    cluster: { name: 'lab', version },
  });
}

describe('the whole operator, before a backup job', () => {
  const sites = sitesWithPast();

  async function start(
    scenario: ScenarioDocument,
    minutesBefore: number,
    schedule = WEEKLY.schedule,
    guestMs = MINUTE_MS,
  ) {
    const site = await sites(scenario, JOB_TIME - minutesBefore * MINUTE_MS);
    return { ...site, failedBackups: runBackupsOn(site.proxmox.cluster, schedule, guestMs) };
  }

  for (const [situation, job, strategy, version] of [
    ['with Cslb', WEEKLY, 'Cslb', '9.2'],
    ['with Optimize', WEEKLY, 'Optimize', '9.2'],
    ['if that job is in vzdump.cron', { ...WEEKLY, legacy: true }, 'Cslb', '8.4'],
  ] as const) {
    it(`names the job that starts as the window opens, and balances after it, ${situation}${searchUnless(situation !== 'with Cslb')}`, async () => {
      const site = await start(clusterWith([job], undefined, version), 2);
      site.operate({ strategy, windows: WINDOWS });
      await site.pass(2.5);
      expect(site.ready()).to.include(NAMED);
      await site.pass(20);
      expect(site.failedBackups()).to.deep.equal([]);
      expect(site.migrations).not.to.be.empty;
    });
  }

  it('waits for a job whose time has just passed, also after a restart', async () => {
    const site = await start(clusterWith([WEEKLY]), 1);
    await site.pass(1.2);
    site.operate();
    await site.pass(5);
    expect(site.failedBackups()).to.deep.equal([]);
  });

  it('starts only those migrations of a plan that end before the job', async () => {
    const site = await start(clusterWith([WEEKLY], [7, 1, 1]), 5);
    site.operate();
    await site.pass(9);
    expect(site.migrations).to.have.length(1);
    expect(site.failedBackups()).to.deep.equal([]);
  });

  it('restarts no container in the place of a VM that has to wait', async () => {
    const { guests = [], ...scenario } = clusterWith([WEEKLY], [5, 3, 1]);
    const site = await start({ ...scenario, guests: [...guests, container(150, 'pve1', 6)] }, 3);
    site.operate({ migration: { containers: 'Restart' } });
    await site.pass(2);
    expect(site.migrations).to.deep.equal([]);
  });

  for (const [situation, job, minutesBefore, counts] of [
    ['is disabled', { ...WEEKLY, enabled: false }, 1, undefined],
    ['is an hour away', WEEKLY, 60, undefined],
    ['runs on another node', { ...WEEKLY, node: 'pve2', guests: [200] }, 1, undefined],
    ['saves other guests', { ...WEEKLY, guests: [200, 300] }, 1, undefined],
    ['runs every two minutes', { ...WEEKLY, schedule: '*/2' }, 1, undefined],
    ['would hold up a node that is out of memory', WEEKLY, 1, [8, 3, 1]],
  ] as const) {
    it(`migrates at once if the job ${situation}`, async () => {
      const site = await sites(
        clusterWith([job], counts && [...counts]),
        JOB_TIME - minutesBefore * MINUTE_MS,
      );
      site.operate();
      await site.pass(0.5);
      expect(site.migrations).to.have.length(1);
    });
  }

  it('balances between the runs of a job that starts every 15 minutes', async () => {
    const site = await start(clusterWith([{ ...WEEKLY, schedule: '*/15' }]), 1, '*/15', 10_000);
    site.operate();
    await site.pass(60);
    expect(site.failedBackups()).to.deep.equal([]);
    expect(site.ready()).to.include('within the tolerance');
  });

  it('starts no migration while the starts of a job in vzdump.cron cannot be read', async () => {
    const site = await start(clusterWith([{ ...WEEKLY, legacy: true }]), 60);
    site.failingPaths.push(/schedule-analyze/);
    site.operate();
    await site.pass(2);
    expect(site.migrations).to.deep.equal([]);
    site.failingPaths.length = 0;
    await site.pass(10);
    expect(site.migrations).not.to.be.empty;
  });

  it('does not ask for the schedule in a balanced cluster', async () => {
    const site = await start(clusterWith([WEEKLY], [3, 3, 3]), 2);
    site.operate();
    await site.pass(1);
    expect(site.ready()).to.include('within the tolerance');
    expect(site.requests.filter((path) => path.includes('schedule'))).to.deep.equal([]);
  });

  for (const [situation, opens, strategy] of [
    ['opens with the job', '0 1 * * *', 'Cslb'],
    ['leaves time for only the first migration', '54 0 * * *', 'Optimize'],
  ] as const) {
    it(`runs a whole approved plan after 72 minutes of backups, if its window ${situation}`, async () => {
      const site = await start(clusterWith([WEEKLY], [6, 1, 1]), 10, WEEKLY.schedule, 12 * MINUTE_MS);
      site.operate({ mode: 'Approve', strategy, windows: [{ schedule: opens, duration: '4h' }] });
      await site.pass(1);
      const { id = '', migrations = [] } = site.status().plan ?? {};
      site.annotate({ [APPROVE]: id });
      await site.pass(9.5);
      expect(site.ready()).to.include(NAMED);
      await site.pass(90);
      expect(site.failedBackups()).to.deep.equal([]);
      expect(site.migrations.map(({ vmid }) => vmid))
        .to.have.length.above(1)
        .and.members(migrations.map(({ vmid }) => vmid));
    });
  }

  it("names the job in a maintenance, whose drain goes on after it although the node is full and the drain's time is up", async () => {
    const site = await start(clusterWith([WEEKLY], [8, 1, 1]), 3, WEEKLY.schedule, 5 * MINUTE_MS);
    const ready = site.maintain({ action: 'Drain', nodes: ['pve1'], timeouts: { drain: '30m' } });
    await site.pass(2);
    expect(ready()).to.include(NAMED);
    await site.pass(70);
    expect(site.failedBackups()).to.deep.equal([]);
    expect([...site.proxmox.cluster.guestsOn('pve1')]).to.deep.equal([]);
  });
});
