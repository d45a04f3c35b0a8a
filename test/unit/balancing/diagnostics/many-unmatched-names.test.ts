// @extended: It is slow.
import { expect } from 'chai';
import { findPlacementProblems } from '../../../../src/balancing/diagnostics/placement-problems.ts';
import { indexCluster } from '../../../../src/balancing/rules/cluster-index.ts';
import { editDistance } from '../../../../src/lib/text/similar-name.ts';
import { balanceSettings } from '../../../../src/policy/settings.ts';
import { cluster, guest, node } from '../../../support/balancing/cluster-model.ts';
import { policySpec } from '../../../support/policies/policy-spec.ts';

/** Spells a number in letters, each twice. The names then have no digit to tell them apart, and differ by two edits. */
const lettersOf = (number: number) =>
  String(number)
    .padStart(5, '0')
    .replaceAll(/\d/g, (digit) => 'abcdefghij'.charAt(Number(digit)).repeat(2));
const nameOf = (number: number) => `customer-production-database-${lettersOf(number)}`;
const namesFrom = (first: number, length: number) => Array.from({ length }, (_, at) => nameOf(first + at));

function cpuMicrosecondsOf(work: () => void): number {
  const before = process.cpuUsage();
  work();
  return process.cpuUsage(before).user;
}

describe('the search for what an unmatched name may have meant, beside 10,000 guests,', () => {
  it('suggests a name, and takes less time for 128 names than 20,000 edit distances take', () => {
    const names = namesFrom(0, 10_000);
    const typo = `${nameOf(9_999)}x`;
    const rules = Array.from({ length: 8 }, (_, at) => ({
      name: `rule-${at}`,
      type: 'AntiAffinity',
      guests: { names: namesFrom(20_000 + 8 * at, 8) },
    }));
    const exclusions = { names: [typo, ...namesFrom(30_000, 63)] };
    const guests = names.map((name, at) => guest(100 + at, 'pve1', { name }));
    const settings = balanceSettings(policySpec({ exclusions, placement: { rules } }));
    const index = indexCluster(cluster({ nodes: [node('pve1')], guests }), settings);
    // This measures the machine. Comparing every pair of names would take 1,280,000 edit distances.
    const budget = 4 * cpuMicrosecondsOf(() => names.slice(5_000).map((name) => editDistance(typo, name)));

    const used = cpuMicrosecondsOf(() => {
      const problems = findPlacementProblems(index);
      expect(problems).to.have.length(9);
      expect(problems[0]?.reason).to.include(`${typo} (did you mean ${nameOf(9_999)}?)`);
    });

    expect(used).to.be.below(budget);
  });
});
