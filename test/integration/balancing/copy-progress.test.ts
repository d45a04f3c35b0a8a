// @extended: It runs the whole operator on the simulator.

import { expect } from 'chai';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { guestsUsing, PINNED } from '../../support/closed-loop/failing-labs.ts';
import { type SiteWithPast, sitesWithPast } from '../../support/closed-loop/site-with-past.ts';
import { HA, ordinaryCluster } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const onZfs = (...sizes: readonly string[]) => ({ disks: sizes.map((size) => ({ storage: 'zfs', size })) });
const EFI_DISK = { storage: 'zfs', size: '1Mi', kind: 'efi' } as const;

interface Sample {
  readonly shownPercent: number;
  readonly truePercent: number;
}

describe('the progress of a live migration that copies disks', function () {
  this.timeout(600_000);
  const openSite = sitesWithPast();

  /** Starts an operator for a full pve1, from which only VM 100 can move. */
  async function relieve(traits: Partial<GuestDocument>): Promise<SiteWithPast> {
    const guests = [
      ...guestsUsing(10, { first: 100, node: 'pve1' }, traits),
      ...guestsUsing(9.8, { first: 101, count: 5, node: 'pve1' }, PINNED),
    ];
    const site = await openSite(ordinaryCluster(guests, { migrationBandwidth: '100Mi' }));
    await site.pass(10);
    site.operate({ migration: { localDisks: true } });
    return site;
  }

  /** Compares the status with the simulator every half minute, until the migration has succeeded. */
  async function follow(site: SiteWithPast): Promise<readonly Sample[]> {
    const samples: Sample[] = [];
    for (let step = 0; step < 240 && !site.status().history; step += 1) {
      await site.pass(0.5);
      const [transfer] = ['pve2', 'pve3'].flatMap((node) => site.proxmox.cluster.network.incoming(node));
      if (!transfer) continue;
      const sample = {
        shownPercent: Number.parseInt(site.status().migrations?.[0]?.progress ?? '0%', 10),
        truePercent: (100 * transfer.doneBytes()) / transfer.request.bytes,
      };
      samples.push(sample);
    }
    expect(site.status().history?.[0], site.ready()).to.include({ outcome: 'Succeeded' });
    const shown = samples.map(({ shownPercent }) => shownPercent);
    expect(shown).to.deep.equal(shown.toSorted((left, right) => left - right));
    return samples;
  }

  for (const [title, traits] of Object.entries<Partial<GuestDocument>>({
    'one disk': onZfs('100Gi'),
    'an older machine type': { ...onZfs('100Gi'), config: { machine: 'pc-q35-9.2' } },
    'a small disk before a large one': onZfs('20Gi', '120Gi'),
    'four disks': onZfs('30Gi', '30Gi', '30Gi', '30Gi'),
    'an EFI disk that comes last': { disks: [...onZfs('100Gi').disks, EFI_DISK] },
    'a guest of HA': { ...onZfs('100Gi'), ...HA },
  })) {
    it(`rises with the bytes of all disks and the memory, for ${title}${searchUnless(!['one disk', 'four disks'].includes(title))}`, async () => {
      const samples = await follow(await relieve(traits));
      expect(samples).to.have.length.above(20);
      // The status is rounded down to ten points, and is one poll old.
      for (const { shownPercent, truePercent } of samples)
        expect(shownPercent).to.be.within(truePercent - 13, truePercent + 1);
    });
  }

  for (const restartPercent of [5, 55, 95]) {
    it(`is true or absent after the operator restarts at ${restartPercent}%${searchUnless(restartPercent === 55)}`, async () => {
      const site = await relieve(onZfs('20Gi', '60Gi', '60Gi'));
      const transfer = () =>
        ['pve2', 'pve3'].flatMap((node) => site.proxmox.cluster.network.incoming(node))[0];
      const errors: number[] = [];
      for (let step = 0; step < 480 && !site.status().history; step += 1) {
        await site.pass(0.25);
        const copy = transfer();
        if (!copy) continue;
        const truePercent = (100 * copy.doneBytes()) / copy.request.bytes;
        const shown = site.status().migrations?.[0]?.progress;
        if (site.operators.length > 1)
          errors.push(shown ? Math.abs(Number.parseInt(shown, 10) - truePercent) : 0);
        else if (truePercent > restartPercent) site.restart();
      }
      expect(site.status().history?.[0], site.ready()).to.include({ outcome: 'Succeeded' });
      expect(errors).to.not.deep.equal([]);
      expect(Math.max(...errors)).to.be.at.most(13);
    });
  }
});
