// @extended

import { expect } from 'chai';
import { backupSites, localDisk, NAMED, NIGHTLY } from '../../support/closed-loop/backup-site.ts';
import { vm } from '../../support/maintenance/ordinary-clusters.ts';

describe('a drain whose nightly window meets a backup job', () => {
  const sites = backupSites();

  /** The window opens at 00:15, and the copy counts as 55 minutes. */
  async function start(duration: string, schedule = NIGHTLY.schedule) {
    const site = await sites([vm(100, 'pve1', 8, localDisk(300))], {
      backupJobs: [{ ...NIGHTLY, schedule }],
      minutesBefore: 45,
      savingMinutes: 30,
    });
    site.maintain({
      action: 'Drain',
      nodes: ['pve1'],
      migration: { localDisks: true },
      timeouts: { drain: '20m', reboot: '20m' },
      windows: [{ schedule: '15 0 * * *', duration }],
    });
    await site.pass(2);
    return site;
  }

  it('stalls and says so if every window closes before the job', async () => {
    const site = await start('40m');
    expect(site.condition('Stalled')?.message)
      .to.include(NAMED)
      .and.include('Every window meets a backup job');
    expect(site.maintenance().preview?.blockers[0]?.message).to.include('Every window');
  });

  it('waits for a later window without a warning if the job runs only once a week', async () => {
    const site = await start('40m', 'sun 01:00');
    expect(site.condition('Ready')?.message).to.include('goes on in a later one');
    expect(site.warnings()).to.deep.equal([]);
  });

  it('says between the windows that the job has outlasted the last window', async () => {
    const site = await start('1h');
    await site.pass(90);
    expect(site.condition('Ready')?.message).to.include(
      'The window ran out while pve1 waited for a backup job',
    );
    expect(site.warnings()).to.deep.equal([]);
  });
});
