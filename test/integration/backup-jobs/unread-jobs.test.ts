// @extended

import { expect } from 'chai';
import { backupSites, NIGHTLY, vmsOn } from '../../support/closed-loop/backup-site.ts';

const DRAIN = { action: 'Drain', nodes: ['pve1'], timeouts: { drain: '30m' } };
const JOB_LIST = /cluster\/backup$/;

describe('backup jobs that can never be read', () => {
  const sites = backupSites();
  const start = () =>
    sites(vmsOn([6, 1, 1]), { minutesBefore: 600, backupJobs: [{ ...NIGHTLY, legacy: true }] });

  it('make a policy warn, and name the setting that lets guests move', async () => {
    const site = await start();
    site.failingPaths.push(/schedule-analyze/);
    site.operate();
    await site.pass(1);
    expect(site.warnings().join()).to.include('the backup jobs could not be read').and.include('ignoreTies');
  });

  it('stall a drain before it begins, which goes on once they can be read', async () => {
    const site = await start();
    site.failingPaths.push(JOB_LIST);
    site.maintain(DRAIN);
    await site.pass(35);
    expect(site.condition('Stalled')?.message)
      .to.include('The backup jobs could not be read')
      .and.include('ignoreTies');
    site.failingPaths.length = 0;
    await site.pass(2);
    expect(site.migrations).not.to.be.empty;
  });

  it('keep a drain stalled that has timed out because of them', async () => {
    const site = await start();
    site.maintain(DRAIN);
    while (site.migrations.length === 0) await site.pass(0.05);
    site.failingPaths.push(JOB_LIST);
    await site.pass(40);
    expect(site.condition('Stalled')?.reason).to.equal('NodeFailed');
    expect(site.warnings().join()).to.include('the backup jobs could not be read');
  });

  it('hold up no drain that ignores the tie BackupJob', async () => {
    const site = await start();
    site.failingPaths.push(JOB_LIST);
    site.maintain({ ...DRAIN, migration: { ignoreTies: ['BackupJob'] } });
    await site.pass(1);
    expect(site.migrations).not.to.be.empty;
  });
});
