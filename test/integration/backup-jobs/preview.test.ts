// @extended

import { expect } from 'chai';
import { backupSites, localDisk, NAMED } from '../../support/closed-loop/backup-site.ts';
import { vm } from '../../support/maintenance/ordinary-clusters.ts';

describe("a drain's preview", () => {
  const sites = backupSites();

  async function previewOf(minutesBefore: number, windows: readonly object[] = []) {
    const site = await sites([vm(100, 'pve1', 8, localDisk(1_000))], { minutesBefore });
    site.maintain({
      action: 'Drain',
      nodes: ['pve1'],
      migration: { localDisks: true },
      suspend: true,
      windows,
    });
    await site.pass(1);
    return site.maintenance().preview;
  }

  it('names a due backup job and the way out, and still shows how the guest moves', async () => {
    const preview = await previewOf(165);
    expect(preview?.blockers.map(({ remedy }) => remedy)).to.deep.equal(['Wait']);
    expect(preview?.blockers[0]?.message).to.include(NAMED).and.include('disable the job');
    expect(preview?.guests.map(({ outcome }) => outcome)).to.deep.equal(['Live']);
  });

  it('names no job that starts after the copy', async () => {
    expect((await previewOf(200))?.blockers).to.deep.equal([]);
  });

  it('names no job that starts before the window opens', async () => {
    expect((await previewOf(165, [{ schedule: '0 6 * * *', duration: '4h' }]))?.blockers).to.deep.equal([]);
  });
});
