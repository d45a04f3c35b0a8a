// @extended: It runs the operator and the command.
import { expect } from 'chai';
import { maintainedSites } from '../../support/maintenance/maintained-site.ts';
import { container, ON_ZFS, ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { patchNightLabs } from '../../support/maintenance/patch-night-lab.ts';

const ISO = { storage: 'local', size: '300Mi', kind: 'cdrom', volume: 'iso/install.iso' } as const;
const WITH_ISO = vm(100, 'pve1', 4, { disks: [...ON_ZFS.disks, ISO] });
const WITH_BIND_MOUNT = container(101, 'pve1', 2, { config: { mp0: '/mnt/pve/cephfs/dns,mp=/config' } });

describe('the refusal of a drain', function () {
  this.timeout(120_000);
  const openSite = maintainedSites();
  const openLab = patchNightLabs();

  for (const [obstacles, guest, steps] of [
    ['an ISO and a local disk', WITH_ISO, ['Remove that volume', '`migration.localDisks: true`']],
    ['a bind mount and a restart', WITH_BIND_MOUNT, ['`shared=1`', '`migration.containers: Restart`']],
    [
      'a device, an ISO and a local disk',
      { ...WITH_ISO, config: { hostpci0: '0000:01:00.0' } },
      ['Remove the device', 'Remove that volume', '`migration.localDisks: true`'],
    ],
    [
      'an ISO, a tie and a local disk',
      { ...WITH_ISO, tags: ['terraform'] },
      ['Remove that volume', '`migration.ignoreTies: [OtherTool]`', '`migration.localDisks: true`'],
    ],
  ] as const) {
    it(`names every step for a guest with ${obstacles}`, async () => {
      const site = await openSite([guest]);
      site.maintain({ action: 'Drain', nodes: ['pve1'] });
      await site.until(() => site.condition('Stalled') !== undefined);
      for (const step of steps) expect(site.condition('Stalled')?.message).to.include(step);
    });
  }

  it('names no setting for a guest that needs none', async () => {
    const site = await openSite([vm(100, 'pve1', 4, { disks: [{ storage: 'ceph', size: '8Gi' }, ISO] })]);
    site.maintain({ action: 'Drain', nodes: ['pve1'] });
    await site.until(() => site.condition('Stalled') !== undefined);
    expect(site.condition('Stalled')?.message).to.include('Remove that volume').and.not.include('migration.');
  });

  it('names the flags with which `cslb drain --yes` starts once the guests have been changed', async () => {
    const withDevice = vm(100, 'pve1', 4, { ...ON_ZFS, config: { hostpci0: '0000:01:00.0' } });
    const { cslb, control } = await openLab(ordinaryCluster([withDevice, WITH_BIND_MOUNT]));
    const refusal = await cslb('drain pve1 --yes');
    expect(refusal.code).to.equal(3);
    expect(refusal.text).to.include('Remove the device').and.include('`shared=1`');
    const [, flags] = /Then also add (.*?)\. /.exec(refusal.text) ?? [];
    control.configureGuest(101, { mp0: '/mnt/pve/cephfs/dns,mp=/config,shared=1' });
    control.configureGuest(100, { hostpci0: undefined });
    const { code, text } = await cslb(`drain pve1 --yes ${flags}`);
    expect(code, text).to.equal(0);
  });
});
