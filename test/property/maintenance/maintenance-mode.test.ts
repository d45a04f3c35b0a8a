import { expect } from 'chai';
import { createRandom } from '../../../src/lib/random.ts';
import { using } from '../../support/maintenance/ha-sites.ts';
import { openModeLab } from '../../support/maintenance/mode-lab.ts';
import { container, HA, ON_ZFS, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { taggedSeeds } from '../../support/properties/searches.ts';
import { createDice } from '../../support/soak/dice.ts';

const FIRST_DRAWN_SEED = 100 * Number(process.env.PROPERTY_SEED ?? 1);
const SEEDS = taggedSeeds(
  { extended: [1, 2], search: [3, 4] },
  Array.from({ length: 30 }, (_, at) => FIRST_DRAWN_SEED + at),
);

/** Draws three nodes with HA guests, containers and local disks. Either other node has room for all of HA's guests. */
function drawLab(seed: number) {
  const { pick, between } = createDice(createRandom(seed));
  const guests = [1, 2, 3].flatMap((host) =>
    Array.from({ length: pick([3, 4]) }, (_, at) => {
      const traits = at === 0 ? HA : pick(at === 1 ? [ON_ZFS, {}] : [HA, ON_ZFS, {}]);
      return using(pick([vm, vm, container]), 100 * host + at, `pve${host}`, between(1, 3.5), traits);
    }),
  );
  const cluster = { name: 'lab', version: pick(['8.4', '9.1', '9.2'] as const) };
  const start = pick(['LongBefore', 'JustBefore', 'During', 'During'] as const);
  return { guests, cluster, start };
}

describe("a drain of a drawn lab whose node is put into HA's maintenance mode", () => {
  for (const [seed, tag] of SEEDS)
    it(`empties the node without harm, and every guest without HA returns after the mode (seed ${seed})${tag}`, async () => {
      const { guests, cluster, start } = drawLab(seed);
      const lab = await openModeLab(guests, { cluster });
      if (start === 'During') lab.cluster.tasks.onStart(beginModeOnce);
      else await lab.setMode(true, start === 'LongBefore' ? 6 : 0);
      function beginModeOnce(): void {
        if (lab.cluster.tasks.all().filter(({ migration }) => migration).length === 1)
          lab.control.setMaintenance('pve3', true);
      }

      const end = await lab.withStateFile(async (cslb) => {
        const drain = await cslb('drain pve3');
        expect([drain.code, lab.guestsOn('pve3')], drain.stdout).to.deep.equal([0, []]);
        expect(lab.nodesInMaintenanceMode()).to.deep.equal(['pve3']);
        await cslb('drain --end');
        expect(lab.moves().map(({ target }) => target)).not.to.include('pve3');
        await lab.setMode(false, 0);
        return await cslb('drain --end --return');
      });

      expect(end.code, end.stdout).to.equal(0);
      expect(lab.displaced(), end.stdout).to.deep.equal([]);
      expect(lab.peakMemory()).to.be.at.most(0.92);
      expect(lab.cluster.violations).to.deep.equal([]);
      expect(lab.moves()).to.have.lengthOf(2 * guests.filter(({ node }) => node === 'pve3').length);
    });
});
