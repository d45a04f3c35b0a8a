// @extended

import { expect } from 'chai';
import { smallVms, waitingSites, windowAt } from '../../support/closed-loop/waiting-site.ts';
import { searchUnless } from '../../support/properties/searches.ts';

describe('a relief that waits for its window while another node becomes overloaded', () => {
  const start = waitingSites();

  for (const mode of ['Approve', 'Automatic']) {
    it(`stays in the mode ${mode}, and Ready names the other node with advice that relieves it${searchUnless(mode === 'Approve')}`, async () => {
      const spec = { strategy: 'Cslb', mode, ...windowAt('1:40') };
      const site = await start([smallVms(8, 2), smallVms(8), smallVms(8, 1.1)], spec);
      const { world, pass, plan, ready, setCpu } = site;
      const id = plan()?.id;
      if (mode === 'Approve') site.approve();
      await pass(1);
      setCpu(1, 0.4);
      setCpu(3, 2.6);
      await pass(30);
      expect(ready()).to.not.include('The CPUs of pve3');
      await pass(40);
      expect(plan()?.id).to.equal(id);
      expect(ready()).to.include('The CPUs of pve3').and.include('set spec.suspend to true');

      for (const suspend of [true, false]) {
        world.edit({ spec: { ...spec, suspend } });
        await pass(1);
      }
      if (mode === 'Approve') site.approve();
      await pass(35);
      expect(site.cpuOf('pve3')).to.be.below(1);
    });
  }
});
