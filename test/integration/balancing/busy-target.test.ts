// @extended

import { expect } from 'chai';
import { MINUTE_MS } from '../../support/closed-loop/balanced-cluster.ts';
import { smallVms, waitingSites } from '../../support/closed-loop/waiting-site.ts';
import { searchUnless } from '../../support/properties/searches.ts';

describe('an approved run that copies local disks to one target', () => {
  const start = waitingSites();

  for (const strategy of ['Cslb', 'Optimize']) {
    it(`starts no migration of ${strategy} that would overload the target after its own guests have become busy${searchUnless(strategy === 'Cslb')}`, async () => {
      const site = await start(
        [smallVms(13, 0.9), smallVms(3, 0.3)],
        { strategy, migration: { localDisks: true } },
        { cpus: 6, disks: [{ storage: 'zfs', size: '32Gi' }] },
      );
      await site.pass(6);
      const approved = site.approve();
      await site.world.pass(MINUTE_MS, () => site.moved().length > 0);
      site.setCpu(2, 4.7);
      await site.pass(20);

      expect(approved.length).to.be.above(2);
      expect(site.moved()).to.deep.equal(approved.slice(0, 1));
      expect(site.cpuOf('pve2')).to.be.below(1);
      expect(site.events('MigrationsDropped').join()).to.include(
        `qemu/${approved[1]} 'vm-${approved[1]}': pve2 would need more than 100.0% of its CPUs`,
      );
    });
  }
});
