import { expect } from 'chai';
import fc from 'fast-check';
import { sampledRuns } from '../support/properties/searches.ts';

describe('a sampled property', () => {
  function inputsOf(runs: fc.Parameters<[number]>): readonly number[] {
    const inputs: number[] = [];
    fc.assert(
      fc.property(fc.nat(), (input) => void inputs.push(input)),
      { ...runs, examples: [[-1]] },
    );
    return inputs;
  }

  it('tries its examples and first inputs in its own tier, and exactly the other inputs as a search', () => {
    const sample = inputsOf(sampledRuns(10, 'extended'));
    expect(sample).to.have.length(3).and.include(-1);
    expect([...sample, ...inputsOf(sampledRuns(10, 'search'))]).to.deep.equal(inputsOf({ numRuns: 10 }));
  });
});
