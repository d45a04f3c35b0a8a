// @extended

import { expect } from 'chai';
import { backupSites, NAMED, NIGHTLY, vmsOn } from '../../support/closed-loop/backup-site.ts';

describe('a backup job whose starts Proxmox does not compute', () => {
  const sites = backupSites();

  async function start(minutesBefore: number, schedule = NIGHTLY.schedule) {
    const site = await sites(vmsOn([6, 3, 1]), { minutesBefore, backupJobs: [{ ...NIGHTLY, schedule }] });
    site.failingPaths.push(/schedule-analyze/);
    return site;
  }

  it('holds up no migration if its next run is hours away', async () => {
    const site = await start(840);
    site.operate();
    await site.pass(1);
    expect(site.migrations).not.to.be.empty;
  });

  it('holds up migrations before its next run, and while that run may be about to start', async () => {
    const site = await start(2);
    site.operate({ interval: '1m' });
    await site.pass(3.4);
    expect(site.ready()).to.include(NAMED);
    expect(site.migrations).to.deep.equal([]);
  });

  it('is known to leave no pause as soon as Proxmox computes its starts again', async () => {
    const site = await start(1, '*/2');
    site.operate({ interval: '1m' });
    await site.pass(0.5);
    expect(site.migrations).to.deep.equal([]);
    site.failingPaths.length = 0;
    await site.pass(2);
    expect(site.migrations).not.to.be.empty;
  });
});
