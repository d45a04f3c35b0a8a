// @extended: It is slow.
import { expect } from 'chai';
import { balancedClusters, HOUR_MS, MINUTE_MS } from '../../support/closed-loop/balanced-cluster.ts';
import { ON_ZFS, ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const GUESTS = Array.from({ length: 40 }, (_, at) => vm(100 + at, `pve${'1111111223'[at % 10]}`, 2, ON_ZFS));

describe('an uneven cluster of forty VMs on local disks', () => {
  const start = balancedClusters();

  for (const strategy of ['Cslb', 'Optimize']) {
    it(`gets at most 1,200 requests an hour from ${strategy}, which notices a moved disk within ten minutes${searchUnless(strategy === 'Cslb')}`, async () => {
      const world = await start(ordinaryCluster(GUESTS), { strategy });
      const { requestCount, control } = world.proxmox;
      await world.pass(10 * MINUTE_MS);
      const before = requestCount();
      await world.pass(HOUR_MS);
      expect(world.status().evaluation?.result).to.equal('Exhausted');
      expect(requestCount() - before).to.be.at.most(1_200);

      control.moveDisks(100, 'ceph');
      await world.pass(10 * MINUTE_MS, () => world.migrations().length > 0);
      expect(world.migrations().map(({ vmid }) => vmid)).to.deep.equal([100]);
    });
  }
});
