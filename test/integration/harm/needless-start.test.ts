// @extended: It runs whole reboots on the simulator.

import { expect } from 'chai';
import { badBootSites } from '../../support/maintenance/bad-boot-site.ts';
import { vm } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';

describe('a rolling reboot in which a script starts a VM that runs again', () => {
  const open = badBootSites();
  const withDevice = vm(101, 'pve1', 4, { config: { hostpci0: '0000:01:00.0', onboot: 1 } });

  for (const lock of [undefined, 'snapshot'])
    it(`completes without a warning of harm${lock ? ', also if a lock refuses that start' : ''}${searchUnless(lock !== undefined)}`, async () => {
      const site = await open([withDevice, vm(201, 'pve2', 8), vm(301, 'pve3', 10)]);
      site.maintain({ action: 'Reboot', nodes: ['*'], onlyIf: 'Always', guestsThatCannotMove: 'Shutdown' });
      await site.untilOffline('pve1');
      await site.until(() => site.proxmox.cluster.node('pve1').online && site.down().length === 0);
      await site.pass(1);
      if (lock) site.control.lockGuest(101, lock);
      site.control.actAsUser(101, 'start');
      await site.pass(0.2);
      site.control.unlockGuest(101);
      await site.complete();
      expect([site.failedStarts(101), site.rebooted().length]).to.deep.equal([1, 3]);
      expect(site.warnings('GuestHarmed')).to.deep.equal([]);
    });
});
