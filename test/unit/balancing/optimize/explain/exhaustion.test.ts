import { expect } from 'chai';
import { describeExhaustion } from '../../../../../src/balancing/optimize/explain/exhaustion.ts';

describe('why there is no plan', () => {
  const resources = [{ name: 'memory' as const, spread: 0.3 }];
  const imbalance = { value: 0.3, tolerance: 0.1, mean: undefined, deviation: undefined, resources };
  const found = { imbalance, unmet: { before: 0, after: 0 }, fullNodes: [], ignoresSpreads: false };

  it('is that no migration helps, or that there was no time to find one', () => {
    const sentences = [false, true].map((cutShort) => describeExhaustion({ ...found, cutShort }));
    expect(sentences).to.deep.equal([
      'Optimize finds no migration that helps, although memory is 30.0% apart',
      'Planning timed out before Optimize found a migration that helps, although memory is 30.0% apart',
    ]);
  });
});
