// @extended: It is a soak test or a long replay.

import { expect } from 'chai';
import { dailyRhythm, noise } from '../../../bench/time/load-profile.ts';
import { policyBalancer } from '../../../bench/time/policy-balancer.ts';
import { countReturns, countRuns, hoursAbove, replay } from '../../../bench/time/replay.ts';
import { sampled } from '../../support/properties/searches.ts';

describe('a policy with Optimize while loads change', () => {
  it('needs one run for what it finds, and hardly another one for noise of 10 % @sampled', async () => {
    for (const seed of sampled([1, 2], (each) => each === 1)) {
      const result = await replay(noise(seed), policyBalancer({ tolerance: '10%', maxMigrations: 100 }));
      expect(countRuns(result), `seed ${seed}`).to.be.within(1, 2);
    }
  });

  it('with load.window keeps a week of daily rhythm within the tolerance nearly all the time, and takes nothing back @search', async () => {
    const result = await replay(
      dailyRhythm(1, 1),
      policyBalancer({ tolerance: '10%', load: { window: '15m' } }),
    );

    expect(hoursAbove(0.1, result)).to.be.below(3);
    expect(result.moves.length).to.be.below(90);
    expect(countReturns(result)).to.equal(0);
  });
});
