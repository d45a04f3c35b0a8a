import { expect } from 'chai';
import { findFamily } from '../../../bench/planner/families.ts';
import { generateCase } from '../../../bench/planner/generator.ts';
import { score } from '../../../bench/planner/score.ts';

describe('the cost of a drain', () => {
  const tight = findFamily('tight-drain');
  const roomy = {
    ...findFamily('equal'),
    name: 'drain',
    drained: true,
    disturbance: 'Filled',
    shares: [1, 1],
  } as const;

  for (const family of [roomy, tight]) {
    it(`is at most that of the greedy planner in the family ${family.name}, if that empties the node too`, () => {
      const verdicts = [101, 102, 103, 104, 105, 106].map((seed) => {
        const given = generateCase(family, { nodes: 5, guests: 40 }, seed);
        return { seed, ours: score(given, 'Optimize').verdict, greedy: score(given, 'greedy') };
      });
      const comparable = verdicts.filter(
        ({ greedy }) => greedy.verdict.undrained.after === 0 && greedy.withinTolerance,
      );

      expect(comparable.length).to.be.at.least(3);
      for (const { seed, ours, greedy } of comparable) {
        expect(ours.undrained.after, `seed ${seed}`).to.equal(0);
        expect(ours.costBytes, `seed ${seed}`).to.be.at.most(greedy.verdict.costBytes + 1);
      }
    });
  }
});
