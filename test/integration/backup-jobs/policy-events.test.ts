// @extended

import { expect } from 'chai';
import { backupSites, localDisk, vmsOn } from '../../support/closed-loop/backup-site.ts';

describe('the Warning StrategyExhausted', () => {
  const sites = backupSites();

  it('is not given while guests only wait for a backup job', async () => {
    const site = await sites(vmsOn([6, 1, 1]), { minutesBefore: 2, savingMinutes: 1 });
    site.operate();
    await site.pass(8);
    expect(site.migrations).to.deep.equal([]);
    expect(site.warnings()).to.deep.equal([]);
  });

  it('is not delayed by a long backup on a target', async () => {
    const site = await sites(vmsOn([6, 1, 1], localDisk(32)), { minutesBefore: 600 });
    site.proxmox.control.backupJob('pve3', { durationMs: 8 * 3_600_000 });
    await site.pass(2);
    site.operate();
    await site.pass(3);
    expect(site.warnings().join()).to.include('StrategyExhausted');
  });

  it('is given after the job if the guests cannot move then either', async () => {
    const site = await sites(vmsOn([6, 1, 1], localDisk(32)), { minutesBefore: 1, savingMinutes: 1 });
    await site.pass(2);
    site.operate();
    await site.pass(3);
    expect(site.warnings()).to.deep.equal([]);
    await site.pass(15);
    expect(site.warnings()).to.have.length(1);
    expect(site.warnings()[0]).to.include('StrategyExhausted');
  });
});
