// @extended
import { expect } from 'chai';
import { sumBy } from '../../../src/lib/collections.ts';
import { createRandom } from '../../../src/lib/random.ts';
import { sitesWithPast } from '../../support/closed-loop/site-with-past.ts';
import { backUpFirstGuest, labOf, warningsOf } from '../../support/closed-loop/zfs-lab.ts';
import { sampled } from '../../support/properties/searches.ts';
import { createDice } from '../../support/soak/dice.ts';

const SEEDS = Array.from({ length: 20 }, (_, position) => position + 1);
/** The migrations beyond those of the twins if a cache's growth counts as load. */
const EXTRA_MIGRATIONS_AS_LOAD = 16;

/** Draws three nodes, most of which are even, and backups that fill their caches at some time between two readings. */
function drawLab(seed: number) {
  const { pick, between } = createDice(createRandom(seed));
  const usual = pick([2, 3, 4, 5]);
  return {
    strategy: pick(['Cslb', 'Optimize']),
    counts: pick([
      [usual, usual, usual],
      [usual, usual, usual],
      [usual + 1, usual, usual],
      [7, usual, 2],
    ]),
    // The installer caps the cache at a tenth of the memory.
    zfsCache: pick(['63Gi', '63Gi', '63Gi', '6554Mi']),
    backedUp: pick([['pve1'], ['pve1'], ['pve3'], ['pve1', 'pve2']]),
    startMinute: Math.round(between(1, 30)),
    backupMinutes: Math.round(between(5, 15)),
  };
}

describe('drawn labs on Proxmox VE 9.2 whose ZFS caches grow', () => {
  const startSite = sitesWithPast();

  async function play(lab: ReturnType<typeof drawLab>, traits: Parameters<typeof labOf>[1]) {
    const site = await startSite(labOf(lab.counts, traits));
    await site.pass(20);
    site.operate({ strategy: lab.strategy });
    const limits = site.memory().map((percent) => Math.max(92, percent));
    let overfilledMinutes = 0;
    for (let minute = 0; minute < lab.startMinute + 35; minute += 1) {
      if (minute === lab.startMinute)
        for (const node of lab.backedUp) backUpFirstGuest(site, node, lab.backupMinutes);
      await site.pass(1);
      overfilledMinutes += site.memory().filter((percent, at) => percent > (limits[at] ?? 0)).length;
    }
    for (const operator of site.operators) operator.kill();
    return { migrations: site.migrations.length, warnings: warningsOf(site), overfilledMinutes };
  }

  it('overfill no node, and hardly migrate or warn more than twins without a cache @sampled', async function () {
    this.timeout(600_000);
    const results = [];
    for (const seed of sampled(SEEDS, (each) => each % 6 === 1)) {
      const lab = drawLab(seed);
      const cached = await play(lab, () => ({ zfsCache: lab.zfsCache, zfsCacheAtStart: '2Gi' }));
      // ZFS never releases the first 2 GiB of its cache here, so the twin's hosts use those too.
      const twin = await play(lab, () => ({ base: { memory: '4Gi' } }));
      results.push({ seed, cached, twin });
    }
    const extraMigrations = sumBy(results, ({ cached, twin }) =>
      Math.max(0, cached.migrations - twin.migrations),
    );
    expect(extraMigrations).to.be.at.most(EXTRA_MIGRATIONS_AS_LOAD / 10);
    expect(results.filter(({ cached }) => cached.overfilledMinutes > 0)).to.deep.equal([]);
    expect(results.filter(({ cached, twin }) => cached.warnings.length > twin.warnings.length)).to.deep.equal(
      [],
    );
  });
});
