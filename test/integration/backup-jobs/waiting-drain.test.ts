// @extended

import { expect } from 'chai';
import { backupSites, localDisk, NAMED } from '../../support/closed-loop/backup-site.ts';
import { vm } from '../../support/maintenance/ordinary-clusters.ts';

describe('a drain whose copy could last until a backup job', () => {
  const sites = backupSites();

  it('waits beyond timeouts.drain without a stall or a warning, and empties the node after the job', async () => {
    const site = await sites([vm(100, 'pve1', 8, localDisk(300)), vm(101, 'pve1', 4)], {
      minutesBefore: 45,
      savingMinutes: 1,
    });
    site.maintain({
      action: 'Drain',
      nodes: ['pve1'],
      migration: { localDisks: true },
      timeouts: { drain: '30m' },
    });
    await site.pass(40);
    expect(site.condition('Stalled')).to.equal(undefined);
    expect(site.condition('Ready')?.reason).to.equal('NodeBusy');
    expect(site.condition('Ready')?.message).to.include(NAMED).and.include('disable the job');
    expect(site.migrations).to.deep.equal([]);
    await site.pass(25);
    expect(site.condition('Complete')?.status).to.equal('True');
    expect([site.failedBackups(), site.warnings()]).to.deep.equal([[], []]);
  });
});
