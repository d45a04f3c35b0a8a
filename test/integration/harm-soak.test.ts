import { expect } from 'chai';
import { type HarmName, harmsDuring, type Work } from '../support/soak/harm-kinds.ts';
import { soakHarm } from '../support/soak/harm-soak.ts';

/** A run takes a few seconds, but much longer on a busy machine. */
const TIMEOUT_MS = 300_000;
const CORE: Readonly<Record<Work, readonly HarmName[]>> = {
  Balance: ['VMs that crash'],
  Drain: ['no harm', 'a VM that crashes on its source'],
  Reboot: [],
};

/** The short form of `npm run soak -- --harm`. */
describe('the soak test of harm, in which operators are killed,', () => {
  for (const work of ['Balance', 'Drain', 'Reboot'] as const) {
    for (const harm of work === 'Reboot' ? harmsDuring(work) : CORE[work]) {
      it(`breaks no invariant during ${work} with ${harm}${CORE[work].includes(harm) ? '' : ' @extended'}`, async () => {
        expect(await soakHarm({ work, harm, seed: 1 })).to.deep.equal([]);
      }).timeout(TIMEOUT_MS);
    }
  }
});
