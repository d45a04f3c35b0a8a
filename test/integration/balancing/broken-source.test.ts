// @extended
import { expect } from 'chai';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { GIB } from '../../../src/lib/bytes.ts';
import { sitesWithPast } from '../../support/closed-loop/site-with-past.ts';
import { ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';

function guestsOn(node: number, count: number, demand: { cpu: number; memory: string }): GuestDocument[] {
  return Array.from({ length: count }, (_, at) => vm(100 * node + at, `pve${node}`, 4, { demand }));
}

const FULLEST = guestsOn(1, 8, { cpu: 0.1, memory: '3500Mi' });
const FULL = { cpu: 0.1, memory: '3450Mi' };

describe('a full node that no guest can leave', () => {
  const sites = sitesWithPast();

  /** Starts nodes of 32 GiB. Every migration from pve1 fails. */
  async function start(guests: readonly GuestDocument[], nodeCount = 3) {
    const nodes = Array.from({ length: nodeCount }, (_, at) => ({
      name: `pve${at + 1}`,
      cpus: 8,
      memory: '32Gi',
    }));
    const site = await sites(ordinaryCluster([...FULLEST, ...guests], { nodes }));
    const { cluster } = site.proxmox;
    cluster.tasks.onStart(({ migration }) => {
      const failure = { exitStatus: 'migration problems', reason: 'Connection timed out' };
      if (migration?.source === 'pve1') cluster.injectedFailures.set(migration.vmid, failure);
    });
    await site.pass(10);
    return site;
  }

  for (const nodeCount of [3, 4]) {
    it(`does not hold up the relief of another full node among ${nodeCount} nodes${searchUnless(nodeCount === 3)}`, async () => {
      const site = await start(guestsOn(2, 8, FULL), nodeCount);
      site.operate();
      await site.pass(20);
      expect(site.memory()[1]).to.be.at.most(92);
    });
  }

  it('does not hold up the relief of a node that is out of CPU', async () => {
    const site = await start(guestsOn(2, 5, { cpu: 1.55, memory: '2Gi' }));
    site.operate();
    await site.pass(30);
    expect(site.migrations.map(({ source }) => source)).to.include('pve2');
  });

  for (const strategy of ['Cslb', 'Optimize']) {
    for (const [paused, memory] of [
      ['the only target', '3200Mi'],
      ['the whole policy', '500Mi'],
    ] as const) {
      it(`does not hold up a node that fills up after its failures have paused ${paused}, under ${strategy}${searchUnless((strategy === 'Cslb') === (paused === 'the whole policy'))}`, async () => {
        const site = await start(guestsOn(2, 8, { cpu: 0.1, memory }));
        site.operate({ strategy });
        await site.pass(340);
        const attempts = site.migrations.length;
        for (const guest of site.proxmox.cluster.guestsOn('pve2'))
          site.proxmox.control.setDemand(guest.vmid, { memory: 3.37 * GIB });
        await site.pass(30);
        expect(site.migrations[attempts]?.source, site.ready()).to.equal('pve2');
        expect(site.memory()[1]).to.be.at.most(92);
      });
    }
  }

  it('is tried again once the other node is relieved', async () => {
    const site = await start(guestsOn(2, 8, FULL));
    site.operate();
    await site.pass(20);
    expect(site.migrations.slice(0, 3).map(({ source }) => source)).to.deep.equal(['pve1', 'pve2', 'pve1']);
  });
});
