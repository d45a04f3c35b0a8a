import { expect } from 'chai';
import type { Placement } from '../../../../src/balancing/model/placement.ts';
import { makePlan } from '../../../../src/balancing/planner.ts';
import { cluster, guest, node } from '../../../support/balancing/cluster-model.ts';
import { optimize, rule } from '../../../support/balancing/placement-settings.ts';

const EVEN = cluster({
  nodes: ['a', 'b', 'c'].map((name) => node(name, { memoryUsedGib: 20 })),
  guests: [guest(1, 'a'), guest(2, 'a'), guest(3, 'b'), guest(4, 'c', { template: true })],
});
const ROOMS = [
  { name: 'east', nodes: ['a', 'b'] },
  { name: 'west', nodes: ['c'] },
];

const CASES: readonly (readonly [Partial<Placement>, string?])[] = [
  [{ rules: [rule('AntiAffinity', [1, 2, 3])] }, "rule 'antiaffinity' is violated by guests 1 on a, 2 on a"],
  [
    { domains: ROOMS, rules: [rule('AntiAffinity', [1, 3], { acrossDomains: true })] },
    "rule 'antiaffinity' is violated by guests 1 on a, 3 on b",
  ],
  [{ rules: [rule('Affinity', [1, 3])] }, "rule 'affinity' is violated by guests 1 on a, 3 on b"],
  [{ rules: [rule('Spread', [1, 2, 3])] }, "rule 'spread' is violated by guests 1 on a, 2 on a"],
  [{ rules: [rule('Pin', [1, 3], { nodes: ['a'] })] }, "rule 'pin' is violated by guest 3 on b"],
  [{ drainNodes: ['b'] }, 'drainNodes has nodes that are not empty yet (guest 3 on b)'],
  [
    {
      drainNodes: ['c'],
      rules: [
        rule('Affinity', [1, 2]),
        rule('AntiAffinity', [1, 3]),
        rule('Spread', [1, 2, 3]),
        rule('Pin', [1], { nodes: ['b'], enforcement: 'Preferred' }),
      ],
    },
  ],
];

describe('Cslb on an even cluster', () => {
  for (const [placement, expected] of CASES) {
    it(`reports ${expected ?? 'nothing if every requirement is met'}, and agrees with Optimize`, () => {
      const { violations = [], migrations } = makePlan(EVEN, optimize({ strategy: 'Cslb', placement }));
      expect(violations.map(({ subject, reason }) => `${subject} ${reason}`).join()).to.equal(expected ?? '');
      expect(migrations).to.deep.equal([]);
      expect(makePlan(EVEN, optimize({ placement })).unmet.before > 0).to.equal(expected !== undefined);
    });
  }
});
