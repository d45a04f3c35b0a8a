// @extended
import { expect } from 'chai';
import { sitesWithPast } from '../../support/closed-loop/site-with-past.ts';
import { nodes, ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';

for (const strategy of ['Cslb', 'Optimize']) {
  describe(`a policy of ${strategy} on even nodes whose guests fit nowhere else`, () => {
    const startSite = sitesWithPast();

    /** Evaluates three nodes of 64 GiB. Each has two VMs that use so many MiB. */
    async function evaluated(sizes: readonly number[]) {
      const guests = sizes.flatMap((size, node) =>
        [0, 1].map((at) =>
          vm(100 * (node + 1) + at, `pve${node + 1}`, 29, {
            uptime: '900h',
            demand: { cpu: 0.5, memory: `${size}Mi` },
          }),
        ),
      );
      const site = await startSite(ordinaryCluster(guests, { nodes: nodes(3, 8, '64Gi') }));
      await site.pass(20);
      site.operate({ strategy });
      await site.pass(1);
      return site;
    }

    it('names the node that stays short of memory in Ready', async () => {
      const site = await evaluated([28_400, 27_400, 27_400]);
      expect(site.memory()).to.deep.equal([91, 88, 88]);
      expect(site.ready()).to.include('The memory of pve1 is nearly full').and.not.include('CPUs');
      expect(site.ready()).to.include('free memory there, or let more guests move');
    });

    it('names no node while each has enough memory', async () => {
      const site = await evaluated([27_400, 27_400, 27_400]);
      expect(site.ready()).to.include('within the tolerance').and.not.include('nearly full');
    });
  });
}
