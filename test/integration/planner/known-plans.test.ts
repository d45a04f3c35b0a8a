// @extended: It is slow.

import { expect } from 'chai';
import { createAdditiveCluster } from '../../../bench/planner/oracle/additive-cluster.ts';
import { type KnownPlan, readKnownPlans } from '../../../bench/planner/shared-cases.ts';
import { scoreRecordedCase } from '../../../bench/planner/shared-results.ts';

/** The maximum number of runs, with five migrations each. */
const MAX_RUNS = 10;

/**
 * Clusters for which plans are known that an earlier search did not find (test/fixtures/planner/known-plans).
 */
describe('Optimize on clusters with a known plan', () => {
  let cases: readonly KnownPlan[] = [];

  before(async () => {
    cases = await readKnownPlans();
    expect(cases.map(({ name }) => name)).to.include.members([
      'gap-rules0-7',
      'tiny-stuck',
      'newnode-default',
    ]);
  });

  it('costs at most 6 % more than that plan', async () => {
    for (const known of cases.filter(({ costAtMost }) => costAtMost !== undefined)) {
      const { verdict, withinTolerance } = await scoreRecordedCase(known);
      expect(withinTolerance, known.name).to.equal(true);
      expect(verdict.violations.after, known.name).to.equal(0);
      expect(verdict.costBytes / 2 ** 30, known.name).to.be.at.most((known.costAtMost ?? 0) * 1.06);
    }
  });

  it('reaches the tolerance by small runs', async () => {
    // The other cases are larger, but no harder.
    for (const known of cases.filter(({ costAtMost }) => costAtMost === undefined)) {
      const settings = { ...known.settings, strategy: 'Optimize', maxMigrations: 5 } as const;
      let { cluster } = known;
      let reached = false;
      for (let run = 0; run < MAX_RUNS && !reached; run += 1) {
        const { migrations, withinTolerance } = await scoreRecordedCase({ ...known, cluster, settings });
        expect(migrations, known.name).to.have.length.within(1, 5);
        const state = createAdditiveCluster(cluster);
        for (const { vmid, target } of migrations) state.move(vmid, target);
        cluster = state.cluster();
        reached = withinTolerance;
      }
      expect(reached, known.name).to.equal(true);
    }
  });
});
