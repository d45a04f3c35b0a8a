// @extended

import { expect } from 'chai';
import { backupSites, localDisk, NAMED, NIGHTLY } from '../../support/closed-loop/backup-site.ts';
import { container, vm } from '../../support/maintenance/ordinary-clusters.ts';

const REBOOT = { action: 'Reboot', onlyIf: 'Always', nodes: ['pve1'], guestsThatCannotMove: 'Shutdown' };
const BOUND = container(100, 'pve1', 4, localDisk(16));

describe('the reboot of a node on which a guest stays', () => {
  const sites = backupSites();

  for (const status of ['running', 'stopped'] as const) {
    it(`waits for the backup job of a ${status} guest, and completes after it`, async () => {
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

  it('does not drain the node if the job would come near meanwhile', async () => {
    const site = await sites([BOUND, vm(101, 'pve1', 32)], {
      minutesBefore: 22,
      migrationBandwidth: '112Mi',
    });
    site.maintain(REBOOT);
    await site.pass(15);
    expect([site.maintenance().nodes?.[0]?.state, site.nodeOf(101)]).to.deep.equal(['Waiting', 'pve1']);
    expect(site.condition('Ready')?.message).to.include(NAMED);
  });

  for (const [earlierMinutes, stalled] of [
    [[150], 'True'],
    [[20, 150], undefined],
  ] as const) {
    it(`${stalled ? 'stalls' : 'does not stall'} in a window of two hours if earlier jobs took ${earlierMinutes.join(' and ')} minutes`, async () => {
      const site = await sites([BOUND, { ...BOUND, vmid: 101 }], {
        minutesBefore: 200 * earlierMinutes.length + 10,
      });
      for (const minutes of earlierMinutes) {
        site.proxmox.control.backupJob('pve1', { durationMs: (minutes / 2) * 60_000 });
        await site.pass(200);
      }
      site.maintain({
        ...REBOOT,
        timeouts: { drain: '20m' },
        windows: [{ schedule: '50 0 * * *', duration: '2h' }],
      });
      await site.pass(2);
      expect([site.condition('Ready')?.reason, site.condition('Stalled')?.status]).to.deep.equal([
        'NodeBusy',
        stalled,
      ]);
    });
  }

  it('waits for a job that has come near during a slow drain', async () => {
    const site = await sites([BOUND, vm(101, 'pve1', 32)], {
      minutesBefore: 30,
      migrationBandwidth: '25Mi',
    });
    site.maintain(REBOOT);
    await site.pass(28);
    expect([site.maintenance().nodes?.[0]?.state, site.hasRebooted()]).to.deep.equal(['Drained', false]);
    expect(site.condition('Ready')?.message).to.include(NAMED);
  });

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
    ['is 20 minutes away', {}, 20, '30m'],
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
