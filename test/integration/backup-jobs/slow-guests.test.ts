// @extended

import { expect } from 'chai';
import { backupSites, localDisk, vmsOn } from '../../support/closed-loop/backup-site.ts';
import { vm } from '../../support/maintenance/ordinary-clusters.ts';

describe('the relief of a busy node, six minutes before an hourly backup job', () => {
  const sites = backupSites();

  async function start(disks: readonly number[]) {
    const busy = disks.map((size, at) =>
      vm(100 + at, 'pve1', 8, { ...localDisk(size), cpus: 4, demand: { cpu: 2.6, memory: '7Gi' } }),
    );
    const site = await sites([...busy, ...vmsOn([0, 2, 1])], {
      nodes: ['pve1', 'pve2', 'pve3'].map((name) => ({ name, cpus: 8, memory: '32Gi' })),
      backupJobs: [{ id: 'hourly', schedule: 'hourly' }],
      migrationBandwidth: '112Mi',
      minutesBefore: 6,
      savingMinutes: 1,
    });
    site.operate({ migration: { localDisks: true } });
    return site;
  }

  it('moves a small VM after the job, and not the VM whose copy fits into no pause', async () => {
    const site = await start([32, 32, 500]);
    await site.pass(17);
    expect(site.migrations.map(({ vmid }) => vmid))
      .to.have.length(1)
      .and.not.include(102);
    expect(site.failedBackups()).to.deep.equal([]);
  });

  it('starts at once if no VM fits into a pause', async () => {
    const site = await start([500, 500, 500]);
    await site.pass(1);
    expect(site.migrations).to.have.length(1);
  });
});
