// @extended

import { expect } from 'chai';
import { backupSites, localDisk, NAMED, NIGHTLY } from '../../support/closed-loop/backup-site.ts';
import { container, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';

function lostWindowWarning(nodes: string): string {
  return `OutsideWindow: The window ran out while ${nodes} waited for a backup job. If every window meets that job, move the window or the job.`;
}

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
    expect(site.warnings()).to.deep.equal([lostWindowWarning('pve1')]);
  });
});

describe('a reboot whose window opens five minutes before a backup job', () => {
  const sites = backupSites();
  const CONTAINERS = [container(100, 'pve1', 4, localDisk(8)), container(200, 'pve2', 4, localDisk(8))];

  /** A reboot can begin only in the window's first 20 minutes. */
  async function start(savingMinutes: number, guests = CONTAINERS, schedule = '55 0 * * *') {
    const site = await sites(guests, { minutesBefore: 5, savingMinutes, migrationBandwidth: '112Mi' });
    site.maintain({
      action: 'Reboot',
      onlyIf: 'Always',
      nodes: ['pve1', 'pve2'],
      guestsThatCannotMove: 'Shutdown',
      timeouts: { drain: '20m', reboot: '20m' },
      windows: [{ schedule, duration: '40m' }],
    });
    return site;
  }

  for (const [situation, restartMinute] of [
    ['', undefined],
    [', across a restart during the job', 10],
    [', across a restart after the warning', 25],
  ] as const) {
    it(`warns once that a long job has taken the window${situation}${searchUnless(restartMinute !== undefined)}`, async () => {
      const site = await start(90);
      await site.pass(restartMinute ?? 0);
      if (restartMinute) site.restart();
      await site.pass(50);
      expect(site.warnings()).to.deep.equal([lostWindowWarning('pve1, pve2')]);
      expect(site.warningCount()).to.equal(1);
      expect([site.hasRebooted(), site.condition('Stalled')]).to.deep.equal([false, undefined]);
    });
  }

  it('warns if the window has ended while no operator ran', async () => {
    const site = await start(90);
    await site.pass(10);
    site.operators[0]?.kill();
    await site.pass(40);
    site.restart();
    await site.pass(15);
    expect(site.warnings()).to.deep.equal([lostWindowWarning('pve1')]);
  });

  it('warns again when the job takes the next window too', async () => {
    const site = await start(120, CONTAINERS, '55 0,1 * * *');
    await site.pass(110);
    expect(site.warningCount()).to.equal(2);
  });

  it('warns if the job leaves too little time for the first drain', async () => {
    const site = await start(6, [...CONTAINERS, vm(101, 'pve1', 32), vm(201, 'pve2', 32)]);
    await site.pass(45);
    expect(site.hasRebooted()).to.equal(false);
    expect(site.warnings()).to.deep.equal([lostWindowWarning('pve1, pve2')]);
  });

  it("blames no job if the window ends during another node's reboot", async () => {
    const site = await start(10);
    await site.pass(45);
    expect(site.maintenance().nodes?.map(({ state }) => state)).to.deep.equal(['Done', 'Waiting']);
    expect(site.condition('Ready')?.message).to.include('No window is open').and.not.include('backup');
    expect(site.warnings()).to.deep.equal([]);
  });
});
