// @extended
import { expect } from 'chai';
import type { NodeDocument, StorageDocument } from '../../../simulator/scenario/document.ts';
import { type SiteWithPast, sitesWithPast } from '../../support/closed-loop/site-with-past.ts';
import { ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const NFS = { name: 'ceph', type: 'nfs', content: 'images', shared: true, size: '4Ti' } as const;
const POOL: StorageDocument = { name: 'tank', type: 'zfspool', content: 'images', nodes: ['pve1'] };
const CACHE = { zfsCache: '16Gi' } as const;
const SERVICE = { base: { memory: '20Gi' } } as const;

describe('a node of Proxmox VE 8 that uses much memory beside its guests', () => {
  const sites = sitesWithPast();

  /** Starts three nodes of 32 GiB with so many VMs of 2 GiB. */
  async function start(
    counts: readonly number[],
    pve1: Partial<NodeDocument>,
    storages: StorageDocument[] = [NFS, POOL],
  ) {
    const guests = counts.flatMap((length, node) =>
      Array.from({ length }, (_, at) =>
        vm(100 * (node + 1) + at, `pve${node + 1}`, 2, { demand: { cpu: 0.1, memory: '1950Mi' } }),
      ),
    );
    const nodes = [pve1, {}, {}].map((traits, at) => ({
      name: `pve${at + 1}`,
      cpus: 16,
      memory: '32Gi',
      ...traits,
    }));
    const site = await sites(
      ordinaryCluster(guests, { cluster: { name: 'lab', version: '8.4' }, nodes, storages }),
    );
    await site.pass(10);
    return site;
  }

  for (const strategy of ['Cslb', 'Optimize']) {
    it(`sends no guest to fuller nodes under ${strategy} if it has a ZFS pool, and asks for the cache's size`, async () => {
      const site = await start([5, 8, 8], CACHE);
      site.operate({ strategy });
      await site.pass(30);
      expect(site.migrations.filter(({ source }) => source === 'pve1')).to.deep.equal([]);
      expect(site.ready()).to.include('set load.zfsCache');
    });

    it(`is not filled beyond relieveAbove under ${strategy} if a service only looks like a cache${searchUnless(strategy === 'Cslb')}`, async () => {
      const site = await start([2, 13, 13], { base: { memory: '16Gi' } });
      site.operate({ strategy });
      await site.pass(60);
      expect(site.migrations).not.to.be.empty;
      expect(site.memory()[0]).to.be.at.most(92);
    });
  }

  it('gets no guests from a drain for the memory that looks like a cache', async () => {
    const site = await start([2, 9, 14], { base: { memory: '14Gi' } });
    const ready = site.maintain({ action: 'Drain', nodes: ['pve2'] });
    await site.pass(15);
    expect(site.memory()[0]).to.be.below(100);
    expect(ready()).to.include('set load.zfsCache');
  });

  const DRAINS: Readonly<Record<string, (site: SiteWithPast) => void>> = {
    'a drain': (site) => site.maintain({ action: 'Drain', nodes: ['pve2'] }),
    'a reboot': (site) => site.maintain({ action: 'Reboot', nodes: ['pve2'], onlyIf: 'Always' }),
    drainNodes: (site) => site.operate({ strategy: 'Optimize', placement: { drainNodes: ['pve2'] } }),
  };
  for (const [name, drain] of Object.entries(DRAINS)) {
    it(`is not filled beyond relieveAbove by ${name} if a service only looks like a cache${searchUnless(name !== 'a reboot')}`, async () => {
      const site = await start([2, 9, 8], { base: { memory: '14Gi' } });
      drain(site);
      for (let minutes = 0; minutes < 15; minutes += 1) {
        await site.pass(1);
        expect(site.memory()[0]).to.be.at.most(92);
      }
      expect(site.migrations.filter(({ source }) => source === 'pve2')).to.have.length(9);
    });
  }

  for (const [situation, counts, traits, storages, spec] of [
    ['it has no ZFS pool', [5, 6, 6], SERVICE, [NFS], {}],
    ['it has a Ceph storage beside the pool', [5, 6, 6], SERVICE, [{ ...NFS, type: 'rbd' }, POOL], {}],
    [
      'the policy states that it has no cache',
      [5, 6, 6],
      SERVICE,
      [NFS, POOL],
      { load: { zfsCache: '1Mi' } },
    ],
    ['its guests fill it', [14, 6, 6], CACHE, [NFS, POOL], {}],
  ] as const) {
    it(`is relieved if ${situation}`, async () => {
      const site = await start(counts, traits, [...storages]);
      site.operate(spec);
      await site.pass(15);
      expect(site.memory()[0]).to.be.below(90);
    });
  }
});
