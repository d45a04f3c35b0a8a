import { expect } from 'chai';
import { type HarmName, harmsDuring, type Work } from '../support/soak/harm-kinds.ts';
import { soakHarm } from '../support/soak/harm-soak.ts';

/** A run takes a few seconds, but much longer on a busy machine. */
const TIMEOUT_MS = 300_000;
/** The kept runs, and their tags. The other kinds of harm during a reboot are searches. */
const KEPT: Readonly<Record<Work, Partial<Record<HarmName, string>>>> = {
  Balance: { 'VMs that crash': '' },
  Drain: { 'no harm': ' @extended', 'a VM that crashes on its source': ' @search' },
  Reboot: { 'VMs that crash': ' @extended' },
};

/** The short form of `npm run soak -- --harm`. */
describe('the soak test of harm, in which operators are killed,', () => {
  for (const work of ['Balance', 'Drain', 'Reboot'] as const) {
    for (const harm of harmsDuring(work).filter((each) => work === 'Reboot' || each in KEPT[work])) {
      it(`breaks no invariant during ${work} with ${harm}${KEPT[work][harm] ?? ' @search'}`, async () => {
        expect(await soakHarm({ work, harm, seed: 1 })).to.deep.equal([]);
      }).timeout(TIMEOUT_MS);
    }
  }
});
