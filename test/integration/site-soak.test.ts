// @extended: It is a soak test or a long replay.

import { expect } from 'chai';
import { brokenPromises, soakSite } from '../support/soak/sites/site-soak.ts';

/** The test takes about half a minute, but much longer on a busy machine. */
const TIMEOUT_MS = 900_000;

/** The short form of `npm run soak -- --site all`. */
describe('an operator that is left alone for a working day @search', () => {
  it('migrates guests and pages nobody, although desktops reboot and power themselves off', async () => {
    const outcome = await soakSite({ site: 'vdi', strategy: 'Cslb', days: 1, seed: 1 });
    expect(brokenPromises(outcome)).to.deep.equal([]);
    expect(outcome.succeeded).to.be.greaterThan(0);
    expect(outcome.happened.get('guests powered themselves off')).to.be.greaterThan(5);
  }).timeout(TIMEOUT_MS);
});
