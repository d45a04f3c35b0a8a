// @extended: It is a soak test or a long replay.

import { expect } from 'chai';
import { soakReboots } from '../../support/maintenance/reboot-soak.ts';

/** The test takes half a minute on an idle machine. */
const TIMEOUT_MS = 1_800_000;

/** The short form of `npm run soak -- --reboots`. */
describe('the soak test of reboots @search', () => {
  it('breaks no safety rule during one simulated hour of faults, and reboots at least five times', async () => {
    const { broken, reboots } = await soakReboots(1, 1, 1);
    expect(broken).to.deep.equal([]);
    expect(reboots).to.be.at.least(5);
  }).timeout(TIMEOUT_MS);
});
