// @extended: It is a soak test or a long replay.

import { expect } from 'chai';
import { soak } from '../support/soak/soak.ts';

/** One storm and the calm phase after it. */
const HOURS = 4;
const STORM_HOURS = 2;
/** A test takes about ten seconds, but much longer on a busy machine. */
const TIMEOUT_MS = 600_000;

/** The short form of `npm run soak`. */
describe('the soak @search', () => {
  for (const [seed, release, strategy] of [
    [1, '9.1', 'Cslb'],
    [2, '8.4', 'Optimize'],
  ] as const) {
    it(`holds for ${HOURS} hours with ${strategy} and seed ${seed}`, async () => {
      const { broken, migrations, judged } = await soak({
        ...{ seed, release, strategy },
        hours: HOURS,
        stormHours: STORM_HOURS,
      });
      expect(broken).to.deep.equal([]);
      expect(migrations).to.be.greaterThan(0);
      expect(judged).to.be.greaterThan(0);
    }).timeout(TIMEOUT_MS);
  }
});
