// @extended

import { expect } from 'chai';
import { DAY_MS } from '../../../src/lib/duration.ts';
import { backupSites, localDisk, NAMED, NIGHTLY } from '../../support/closed-loop/backup-site.ts';
import { container, ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { patchNightLabs } from '../../support/maintenance/patch-night-lab.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const REBOOT = { action: 'Reboot', onlyIf: 'Always', nodes: ['pve1'], guestsThatCannotMove: 'Shutdown' };
const BOUND = container(100, 'pve1', 4, localDisk(16));

describe('the reboot of a node on which a guest stays', () => {
  const sites = backupSites();

  for (const status of ['running', 'stopped'] as const) {
    it(`waits for the backup job of a ${status} guest, and completes after it${searchUnless(status === 'stopped')}`, async () => {
      const site = await sites([{ ...BOUND, status }], { minutesBefore: 1, savingMinutes: 1 });
      site.maintain(REBOOT);
      await site.pass(1);
      const waiting = site.condition('Ready')?.message;
      await site.pass(20);
      expect([site.isSaved(100), site.condition('Complete')?.status, site.warnings()]).to.deep.equal([
        true,
        'True',
        [],
      ]);
      expect(waiting).to.include(NAMED);
    });
  }

  it("still waits two minutes after the job's time, because the node's clock may be behind", async () => {
    const site = await sites([BOUND], { minutesBefore: -2 });
    site.maintain(REBOOT);
    await site.pass(1);
    expect(site.hasRebooted()).to.equal(false);
    expect(site.condition('Ready')?.message).to.include(NAMED);
    await site.pass(10);
    expect(site.hasRebooted()).to.equal(true);
  });

  it('waits for a job that has come near during the drain', async () => {
    const site = await sites([BOUND, vm(101, 'pve1', 32)], {
      minutesBefore: 17,
      migrationBandwidth: '112Mi',
    });
    site.maintain(REBOOT);
    await site.pass(15);
    expect([site.maintenance().nodes?.[0]?.state, site.hasRebooted()]).to.deep.equal(['Drained', false]);
    expect(site.condition('Ready')?.message).to.include(NAMED);
  });

  for (const restarts of [false, true]) {
    it(`does not keep a running VM from its node's job for the sake of a stopped guest${restarts ? ', across a restart' : ''}${searchUnless(restarts)}`, async () => {
      const site = await sites([{ ...BOUND, status: 'stopped' }, vm(101, 'pve1', 1)], {
        backupJobs: [{ ...NIGHTLY, node: 'pve1' }],
        minutesBefore: 17,
        savingMinutes: 1,
        migrationBandwidth: '112Mi',
      });
      site.maintain(REBOOT);
      await site.pass(1);
      if (restarts) site.restart();
      await site.pass(20);
      expect({ hasRebooted: site.hasRebooted(), saved: [100, 101].filter(site.isSaved) }).to.deep.equal({
        hasRebooted: true,
        saved: [100, 101],
      });
    });
  }

  it("does not wait if its guests' jobs take turns, so that no pause is long enough for all", async () => {
    const backupJobs = [
      { id: 'first', guests: [100], schedule: '*:00/30' },
      { id: 'second', guests: [101], schedule: '*:15/30' },
    ];
    const site = await sites([BOUND, container(101, 'pve1', 4, localDisk(16))], {
      minutesBefore: 5,
      backupJobs,
    });
    site.maintain(REBOOT);
    await site.pass(2);
    expect(site.hasRebooted()).to.equal(true);
  });

  it('waits only once for a job that runs every 15 minutes, if its starts cannot be computed', async () => {
    const backupJobs = [{ ...NIGHTLY, schedule: '*/15' }];
    const site = await sites([BOUND], { minutesBefore: 5, savingMinutes: 1, backupJobs });
    site.failingPaths.push(/schedule-analyze/);
    site.maintain(REBOOT);
    await site.pass(12);
    expect([site.isSaved(100), site.hasRebooted()]).to.deep.equal([true, true]);
  });

  it('waits for a job that is 20 minutes away if timeouts.reboot allows for a slow boot', async () => {
    const site = await sites([BOUND], { minutesBefore: 20 });
    site.maintain({ ...REBOOT, timeouts: { reboot: '30m' } });
    await site.pass(2);
    expect([site.condition('Ready')?.reason, site.hasRebooted()]).to.deep.equal(['NodeBusy', false]);
  });

  it('does not wait for a job if the drain is much quicker than its estimate', async () => {
    const site = await sites([BOUND, vm(101, 'pve1', 8, localDisk(100))], { minutesBefore: 30 });
    site.maintain({ ...REBOOT, migration: { localDisks: true, containers: 'Never' } });
    await site.pass(8);
    expect(site.hasRebooted()).to.equal(true);
  });

  it('waits while the jobs cannot be read', async () => {
    const site = await sites([BOUND], { minutesBefore: 600 });
    site.failingPaths.push(/cluster\/backup$/);
    site.maintain(REBOOT);
    await site.pass(3);
    expect([site.condition('Ready')?.reason, site.hasRebooted()]).to.deep.equal(['DataIncomplete', false]);
  });

  for (const [situation, change, minutesBefore, reboot] of [
    ['is disabled', { enabled: false }, 5, '20m'],
    ['runs on another node', { node: 'pve2' }, 5, '20m'],
    ['is 18 minutes away', {}, 18, '20m'],
    ['is 28 minutes away', {}, 28, '30m'],
    ['is an hour away', {}, 60, '2h'],
    ['runs every 15 minutes', { schedule: '*/15' }, 5, '10m'],
  ] as const) {
    it(`does not wait for a job that ${situation}, with a timeouts.reboot of ${reboot}`, async () => {
      const site = await sites([BOUND], { minutesBefore, backupJobs: [{ ...NIGHTLY, ...change }] });
      site.maintain({ ...REBOOT, timeouts: { reboot } });
      await site.pass(2);
      expect(site.hasRebooted()).to.equal(true);
    });
  }
});

describe('cslb reboot, on a node with a stopped guest', () => {
  const openLab = patchNightLabs();

  it("brings the running VM home before the node's job, which has come near during the drain", async () => {
    const { cslb, clock, nodeOf, reboots } = await openLab(
      ordinaryCluster([{ ...BOUND, status: 'stopped' }, vm(101, 'pve1', 1)], {
        backupJobs: [{ id: 'midnight', schedule: '00:00', node: 'pve1' }],
        migrationBandwidth: '112Mi',
      }),
    );
    const jobTime = Math.ceil(clock.now() / DAY_MS) * DAY_MS;
    await clock.advance(jobTime - 17 * 60_000 - clock.now());
    const { code, text } = await cslb('reboot pve1 --yes');
    expect([code, reboots(), nodeOf(101)], text).to.deep.equal([0, ['pve1'], 'pve1']);
    expect(clock.now()).to.be.below(jobTime);
  });
});
