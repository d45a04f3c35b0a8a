import { expect } from 'chai';
import { RULE_TYPES } from '../../../../src/balancing/rules/rule-types.ts';
import { type CountMove, moveCount } from '../../../../src/balancing/rules/skew.ts';

const COUNTS = [0, 1, 2, 3];

/** Returns every move of one guest between the given domains, for every distribution of a few guests. */
function movesBetween(domains: readonly number[]) {
  const distributions = COUNTS.flatMap((a) =>
    COUNTS.flatMap((b) => COUNTS.map((c) => Int16Array.of(a, b, c))),
  );
  const moves = domains.flatMap((source) =>
    domains.filter((target) => target !== source).map((target): CountMove => ({ guests: 1, source, target })),
  );
  return distributions.flatMap((before) =>
    moves
      .filter(({ source }) => before[source] !== 0)
      .map((move) => {
        const after = before.slice();
        moveCount(after, move);
        return { before, move, after, title: `[${before}], from ${move.source} to ${move.target}` };
      }),
  );
}

for (const [type, behavior] of Object.entries(RULE_TYPES)) {
  describe(`the rule type ${type}`, () => {
    const cases = movesBetween(behavior.relation === 'Nodes' ? [-1, 0] : [0, 1, 2]);

    it('computes the same change incrementally as by counting again', () => {
      for (const { before, move, after, title } of cases) {
        const change = behavior.countBroken(after, 1) - behavior.countBroken(before, 1);
        expect(behavior.brokenChange(before, 1, move), title).to.equal(change);
      }
    });

    if (behavior.relation !== 'Apart') return;

    it('allows no move that breaks a satisfied rule', () => {
      for (const { before, move, after, title } of cases) {
        if (behavior.countBroken(before, 1) > 0) continue;
        expect(behavior.allowsMove(before, 1, move), title).to.equal(behavior.countBroken(after, 1) === 0);
      }
    });

    it('is broken if and only if a domain exceeds its limit', () => {
      for (const { before, title } of cases) {
        const isExceeded = Math.max(...before) > behavior.maxPerDomain(before, 1);
        expect(behavior.countBroken(before, 1) > 0, title).to.equal(isExceeded);
      }
    });
  });
}
