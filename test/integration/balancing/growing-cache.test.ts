// @extended
import { expect } from 'chai';
import { panic } from '../../../simulator/nodes/power.ts';
import { type SiteWithPast, sitesWithPast } from '../../support/closed-loop/site-with-past.ts';
import {
  backUpFirstGuest,
  labOf,
  SMALL_UNCAPPED_CACHE,
  setHostMemory,
  warningsOf,
} from '../../support/closed-loop/zfs-lab.ts';

/** Lets time pass, and returns the most memory that the status has shown for a node, in percent. */
async function mostShown(site: SiteWithPast, position: number, minutes: number): Promise<number> {
  let most = 0;
  for (let minute = 0; minute < minutes; minute += 1) {
    await site.pass(1);
    most = Math.max(most, Number.parseFloat(site.status().nodes?.[position]?.memory ?? '0'));
  }
  return most;
}

for (const strategy of ['Cslb', 'Optimize']) {
  describe(`a policy of ${strategy} on Proxmox VE 9`, () => {
    const startSite = sitesWithPast();

    /** Runs the operator until just after its fifth reading of the caches. */
    async function settled(scenario: ReturnType<typeof labOf>, spec = {}) {
      const site = await startSite(scenario);
      await site.pass(20);
      site.operate({ strategy, ...spec });
      await site.pass(41);
      return site;
    }
    const evenLab = () => labOf([4, 4, 4], () => SMALL_UNCAPPED_CACHE);

    it('moves no guest and raises no Warning while a backup fills a ZFS cache', async () => {
      const site = await settled(evenLab());
      backUpFirstGuest(site, 'pve1', 8);
      expect(await mostShown(site, 0, 30)).to.be.within(50, 54);
      expect(site.migrations).to.deep.equal([]);
      expect(warningsOf(site)).to.deep.equal([]);
    });

    for (const minutes of [3, 9]) {
      it(`moves no guest if the operator starts ${minutes} minutes after such a backup`, async () => {
        const site = await startSite(evenLab());
        await site.pass(20);
        backUpFirstGuest(site, 'pve1', 8);
        await site.pass(minutes);
        site.operate({ strategy });
        expect(await mostShown(site, 0, 25)).to.be.within(50, 55);
        expect(site.migrations).to.deep.equal([]);
      });
    }

    it('counts no load for a cache that fills again after its node has crashed', async () => {
      const site = await settled(
        labOf([4, 4, 4], () => ({ zfsCache: '20Gi' })),
        { mode: 'DryRun' },
      );
      const { cluster } = site.proxmox;
      for (const guest of cluster.guestsOn('pve1')) guest.config = { ...guest.config, onboot: 1 };
      panic(cluster, cluster.node('pve1'));
      await site.pass(5);
      backUpFirstGuest(site, 'pve1', 8);
      expect(await mostShown(site, 0, 25)).to.be.within(50, 54);
    });

    for (const [zfsCache, minutes] of [
      ['4Ki', 5],
      ['6Gi', 15],
    ] as const) {
      it(`relieves a host with a cache of ${zfsCache} within ${minutes} minutes if its own memory grows`, async () => {
        const site = await settled(labOf([3, 3, 3], () => ({ zfsCache })));
        setHostMemory(site, 'pve1', 38);
        await site.pass(minutes);
        expect(site.migrations[0]).to.include({ source: 'pve1' });
        await site.pass(40);
        expect(site.migrations.filter(({ target }) => target === 'pve1')).to.deep.equal([]);
        expect(site.memory()[0]).to.be.below(92);
      });
    }

    it('sends no guest to a host whose own memory has grown since the last reading', async () => {
      const site = await settled(
        labOf([7, 2], () => ({ zfsCache: '1Gi' })),
        { mode: 'DryRun' },
      );
      setHostMemory(site, 'pve2', 35.5);
      await site.pass(1);
      expect(site.memory()).to.deep.equal([86, 79]);
      site.edit({ mode: 'Automatic' });
      await site.pass(8);
      expect(site.migrations).to.deep.equal([]);
    });
  });
}
