// @extended
import { expect } from 'chai';
import { startBackup } from '../../../simulator/guests/backup.ts';
import { sitesWithPast } from '../../support/closed-loop/site-with-past.ts';
import { nodes, ON_ZFS, ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';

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
      expect(site.ready()).to.include('If that lasts, free memory there.');
    });

    it('names no node while each has enough memory', async () => {
      const site = await evaluated([27_400, 27_400, 27_400]);
      expect(site.ready()).to.include('within the tolerance').and.not.include('nearly full');
    });
  });
}

describe('a policy of Optimize on nodes that only seem to stay short of memory', () => {
  const startSite = sitesWithPast();
  const vmsOn = (counts: readonly number[], traits = {}) =>
    counts.flatMap((length, node) =>
      Array.from({ length }, (_, at) =>
        vm(100 * (node + 1) + at, `pve${node + 1}`, 3, {
          uptime: '900h',
          demand: { cpu: 0.2, memory: node === 0 ? '2050Mi' : '1950Mi' },
          ...traits,
        }),
      ),
    );

  it('asks for memory only if the shortage outlasts a backup, and relieves the node after that backup', async () => {
    const site = await startSite(ordinaryCluster(vmsOn([13, 12, 12]), { nodes: nodes(3, 8, '32Gi') }));
    await site.pass(20);
    const { cluster } = site.proxmox;
    const guests = [...cluster.guestsOn('pve1')];
    startBackup(cluster, { node: cluster.node('pve1'), guests, mode: 'snapshot', durationMs: 60_000 }, '');
    site.operate({ strategy: 'Optimize' });
    await site.pass(2);
    expect(site.memory()[0]).to.equal(91);
    expect(site.ready()).to.include(
      'no migration helps enough at present. If that lasts, free memory there.',
    );
    await site.pass(40);
    expect(site.memory()[0]).to.be.below(89);
    expect(site.ready()).not.to.include('nearly full');
  });

  it('asks for the size of the ZFS cache on Proxmox VE 8, and says only that a node may be nearly full', async () => {
    const site = await startSite(
      ordinaryCluster(vmsOn([6, 6, 6], ON_ZFS), {
        cluster: { name: 'lab', version: '8.4' },
        nodes: nodes(3, 8, '32Gi').map((node) => ({ ...node, zfsCache: '14800Mi' })),
      }),
    );
    await site.pass(20);
    site.operate({ strategy: 'Optimize' });
    await site.pass(1);
    expect(site.ready())
      .to.include('set load.zfsCache')
      .and.include('pve1 may be nearly full')
      .and.not.include('free memory');
  });
});
