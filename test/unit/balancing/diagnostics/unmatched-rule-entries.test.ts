import { expect } from 'chai';
import type { Cluster } from '../../../../src/balancing/model/cluster.ts';
import { describeOtherWarnings, ruleConflictIn } from '../../../../src/policy/status/placement-messages.ts';
import { planWith, steadyNodes, vm } from '../../../support/balancing/steady-nodes.ts';

const GUESTS = [
  vm(101, 30, 8, { name: 'db-a', tags: ['prod'], pool: 'Shop' }),
  vm(102, 30, 8),
  vm(201, 1, 0, { name: 'db-b' }),
  vm(202, 1, 0, { name: 'golden', template: true, status: 'stopped' }),
];
const UNMATCHED = 'has an entry that matches nothing:';

function planFor(rule: object, traits: Partial<Cluster> = {}) {
  const rules = [{ name: 'db', type: 'AntiAffinity', ...rule }];
  return planWith(steadyNodes(GUESTS, traits), { placement: { rules } }).plan;
}

describe('an entry of a placement rule that matches nothing', () => {
  const CASES: readonly (readonly [string, object, string])[] = [
    ['a misspelled name', { guests: { names: ['db-a', 'db_b'] } }, `${UNMATCHED} db_b (did you mean db-b?)`],
    [
      'a pool, a tag or a VMID',
      { guests: { vmids: [101, 999], tags: ['prdo'], pools: ['shop'] } },
      `has entries that match nothing: shop (did you mean Shop?), prdo (did you mean prod?), 999`,
    ],
    ['a template', { guests: { names: ['db-a', 'golden'] } }, `${UNMATCHED} golden`],
    ['in a preferred rule', { enforcement: 'Preferred', guests: { vmids: [101, 999] } }, `${UNMATCHED} 999`],
    [
      'a pattern for nodes',
      { type: 'Pin', guests: { vmids: [101] }, nodes: ['pve1', 'gpu*'] },
      `${UNMATCHED} gpu*`,
    ],
    [
      'the only one',
      { guests: { names: ['db_b'] } },
      'matches no guest of the cluster now: db_b (did you mean db-b?)',
    ],
  ];
  for (const [situation, rule, reason] of CASES) {
    it(`is named, and stops no migration, if it is ${situation}`, () => {
      const plan = planFor(rule);
      expect(describeOtherWarnings(plan)).to.deep.equal([`In spec.placement, rule 'db' ${reason}.`]);
      expect(ruleConflictIn(plan)).to.equal(undefined);
      expect(plan.migrations).to.have.lengthOf(1);
    });
  }

  it('is reported as uncertain if an unreadable guest may match it', () => {
    const unreadable = [{ vmid: 203, node: 'pve2', detail: 'no stats' }];
    const [warning] = describeOtherWarnings(planFor({ guests: { names: ['DB-A', 'web'] } }, { unreadable }));
    expect(warning).to.include('matches no guest so far (some guests cannot be read at present): web.');
  });
});
