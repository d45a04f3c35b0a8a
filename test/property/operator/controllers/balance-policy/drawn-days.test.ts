// @extended
import { expect } from 'chai';
import { balancedClusters } from '../../../../support/closed-loop/balanced-cluster.ts';
import { drawDay } from '../../../../support/closed-loop/drawn-day.ts';
import { playWithoutPolicy, playWithPolicy } from '../../../../support/closed-loop/played-day.ts';
import { taggedSeeds } from '../../../../support/properties/searches.ts';

/** Each of these days has found a fault. Some tempt a policy to overfill a node (6 and 13), or to use a saturated one (7 and 14). */
const KEPT_SEEDS = { extended: [6], search: [7, 13, 14, 29, 96] };
const DAY_WITH_APPROVALS = 12;
const { DAY_SEEDS } = process.env;
const DRAWN_SEEDS = DAY_SEEDS
  ? Array.from({ length: Number(DAY_SEEDS) }, (_, seed) => seed)
  : [DAY_WITH_APPROVALS];

describe('a day of changing load, with and without a policy', () => {
  const start = balancedClusters();

  for (const [seed, tier] of taggedSeeds(KEPT_SEEDS, DRAWN_SEEDS)) {
    const day = drawDay(seed);

    it(`takes no further node out of memory, and no guest to a saturated node: seed ${seed}, ${day.title}${tier}`, async () => {
      const { outOfMemory, excused, ontoSaturated } = await playWithPolicy(
        day,
        await start(day.scenario, day.spec),
      );

      const anyway = outOfMemory.length > 0 ? await playWithoutPolicy(day) : [];
      const harmed = outOfMemory.filter((node) => !anyway.includes(node) && !excused.includes(node));
      expect({ harmed, ontoSaturated }).to.deep.equal({ harmed: [], ontoSaturated: [] });
    });
  }
});
