// @extended: It plays each lab twice.
import { expect } from 'chai';
import { sitesWithPast } from '../../support/closed-loop/site-with-past.ts';
import { drawTwinLab, playTwin, RESTART } from '../../support/maintenance/twin-labs.ts';
import { taggedSeeds } from '../../support/properties/searches.ts';

const KEPT_SEEDS = { extended: [1, 4, 8, 15, 21, 30], search: [3, 6, 10, 16, 22, 27, 28, 33] };
const SEEDS = Number(process.env.TWIN_SEEDS ?? 80);
const FIRST_SEED = (Number(process.env.PROPERTY_SEED ?? 1) - 1) * SEEDS;
const DRAWN_SEEDS = Array.from({ length: SEEDS }, (_, at) => FIRST_SEED + at + 1);

describe('a tight lab with one disturbance at the end of a migration', () => {
  const startSite = sitesWithPast();

  for (const [seed, tier] of taggedSeeds(KEPT_SEEDS, DRAWN_SEEDS)) {
    const lab = drawTwinLab(seed);

    it(`ends ${lab.work} as its undisturbed twin does, if ${lab.disturbance}: seed ${seed}${tier}`, async () => {
      const calm = await playTwin(startSite, lab);
      const disturbed = await playTwin(startSite, lab, calm.tasks);

      expect([calm.hasEnded, disturbed.hasEnded], 'both have ended').to.deep.equal([true, true]);
      expect(disturbed.stalls, 'the stalls').to.deep.equal([]);
      expect(disturbed.reboots, 'the reboots').to.deep.equal(calm.reboots);
      expect(disturbed.shutDown.length, 'the shutdowns').to.be.at.most(calm.shutDown.length);
      expect(disturbed.away.length, 'the guests away from home').to.be.at.most(calm.away.length);
      expect(disturbed.history, 'the history').to.have.members(disturbed.trueHistory);
      if (lab.work === 'an approved plan' && lab.disturbance !== RESTART)
        expect(disturbed.away, 'the guests that the approval has moved').to.deep.equal(calm.away);
    });
  }
});
