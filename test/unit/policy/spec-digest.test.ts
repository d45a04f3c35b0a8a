import { expect } from 'chai';
import { specDigest } from '../../../src/policy/spec-digest.ts';
import { policySpec } from '../../support/policies/policy-spec.ts';

const RULE = { name: 'db', type: 'AntiAffinity', guests: { tags: ['db'] } };
const WINDOW = { schedule: '0 1 * * *', duration: '4h' };

describe('the digest of a spec', () => {
  const digest = specDigest(policySpec({ windows: [WINDOW], placement: { rules: [RULE] } }));

  it('is the same with the defaults that the first release stored, and in every version', () => {
    const stored = policySpec({
      placement: {
        rules: [
          { ...RULE, enforcement: 'Required', nodes: [], guests: { pools: [], tags: ['db'], vmids: [] } },
        ],
      },
      windows: [{ ...WINDOW, timeZone: 'UTC' }],
      weights: { memory: 60, cpu: 40 },
    });
    expect(specDigest(stored)).to.equal(digest).and.to.equal('4a75a6ab976b');
  });

  it('differs for specs with different meanings', () => {
    const preferred = { ...RULE, enforcement: 'Preferred' };
    const changed = policySpec({ windows: [WINDOW], placement: { rules: [preferred] } });
    expect(specDigest(changed)).not.to.equal(digest);
  });
});
