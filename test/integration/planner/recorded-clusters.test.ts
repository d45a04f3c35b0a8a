// @search: It compares the plans for many clusters with recorded results.

import { expect } from 'chai';
import type { Score } from '../../../bench/planner/score.ts';
import { readSharedCases, type SharedCase } from '../../../bench/planner/shared-cases.ts';
import { scoreRecordedCase } from '../../../bench/planner/shared-results.ts';
import { meanOf } from '../../../bench/planner/summary.ts';
import { createRandom, shuffled } from '../../../src/lib/random.ts';

const GIB = 2 ** 30;
/** The tolerance in percentage points for comparisons with recorded spreads, which have three decimals. */
const ROUNDING = 0.001;

/** Plans the cases in test/fixtures/planner as `cslb plan` does, and compares them with a greedy planner. */
describe('Optimize on the recorded clusters', () => {
  const results: { readonly shared: SharedCase; readonly score: Score }[] = [];

  before(async () => {
    const all = await readSharedCases();
    expect(all).to.have.lengthOf(32);
    // Half of each family; `npm run bench:planner` has all of them.
    for (const shared of all.filter((_, index) => index % 2 === 0)) {
      results.push({ shared, score: await scoreRecordedCase(shared) });
    }
  });

  it('reads them as they were recorded', () => {
    for (const { shared, score } of results) {
      const { before } = score.verdict.spreads;
      expect(100 * before.memory, shared.name).to.be.closeTo(shared.before.memorySpread, 0.01);
      expect(100 * before.cpu, shared.name).to.be.closeTo(shared.before.cpuSpread, 0.01);
      expect(score.verdict.violations.before, shared.name).to.equal(shared.before.violations);
    }
  });

  it('costs less than the greedy in every family', () => {
    const families = Map.groupBy(results, ({ shared }) => shared.family);
    expect(families.size).to.equal(8);
    for (const [family, group] of families) {
      const cost = meanOf(group.map(({ score }) => score.verdict.costBytes / GIB));
      const bar = meanOf(group.map(({ shared }) => shared.greedyReference.cost));
      expect(cost, family).to.be.below(bar);
    }
  });

  it('ends with no spread beyond the tolerance, unless the greedy is as far beyond', () => {
    for (const { shared, score } of results) {
      const { cpu, memory } = score.verdict.spreads.after;
      const { cpuSpread, memorySpread } = shared.greedyReference;
      const tolerance = 100 * shared.settings.tolerance;
      expect(100 * cpu, `${shared.name} cpu`).to.be.at.most(Math.max(tolerance, cpuSpread) + ROUNDING);
      expect(100 * memory, `${shared.name} memory`).to.be.at.most(
        Math.max(tolerance, memorySpread) + ROUNDING,
      );
    }
  });

  it('repairs every violated rule that the greedy repairs', () => {
    for (const { shared, score } of results) {
      expect(score.verdict.violations.after, shared.name).to.be.at.most(shared.greedyReference.violations);
    }
  });

  it('never makes a rule worse, exceeds the capacity of a target, or moves what may not move', () => {
    for (const { shared, score } of results) {
      const { worsened, overRoom, forbidden } = score.verdict;
      expect({ worsened, overRoom, forbidden }, shared.name).to.deep.equal({
        worsened: [],
        overRoom: [],
        forbidden: [],
      });
    }
  });

  it('plans the same again, in whatever order guests and nodes are', async () => {
    const random = createRandom(1);
    for (const { shared, score } of results.filter((_, index) => index % 8 === 0)) {
      const cluster = {
        ...shared.cluster,
        guests: shuffled(shared.cluster.guests, random),
        nodes: shuffled(shared.cluster.nodes, random),
      };
      const { migrations } = await scoreRecordedCase({ ...shared, cluster });
      expect(migrations, shared.name).to.deep.equal(score.migrations);
    }
  });
});
