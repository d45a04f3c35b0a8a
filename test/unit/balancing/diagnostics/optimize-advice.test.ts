import { expect } from 'chai';
import { describeOptimizePlan } from '../../../../src/balancing/diagnostics/optimize-advice.ts';
import { makePlan } from '../../../../src/balancing/planner.ts';
import { cluster, gib, guest, node } from '../../../support/balancing/cluster-model.ts';
import { type OptimizeTraits, optimize } from '../../../support/balancing/placement-settings.ts';

const UNEVEN = cluster({
  nodes: [node('a', { memoryUsedGib: 60 }), node('b')],
  guests: [guest(1, 'a', { memoryBytes: gib(10), memoryMaxBytes: gib(10) })],
});
const plan = (traits: OptimizeTraits) =>
  makePlan(UNEVEN, optimize({ weights: { cpu: 0, memory: 1 }, ...traits }));

describe('the advice about Optimize', () => {
  it('admits that a plan does not reach the tolerance', () => {
    expect(describeOptimizePlan(plan({}))).to.include(
      'from 60 to 40 points with 1 migration, still above the tolerance',
    );
  });

  it("names the relieved node's load instead of a spread that stays the same, and promises no figure", () => {
    // The host of node b holds the memory that makes the spread.
    const saturated = cluster({
      nodes: [
        node('a', { cpuUsedShare: 0.98, memoryUsedGib: 40 }),
        node('b', { cpuUsedShare: 0.6, memoryUsedGib: 86 }),
        node('c', { cpuUsedShare: 0.6, memoryUsedGib: 30 }),
        node('d', { cpuUsedShare: 0.9, memoryUsedGib: 30 }),
      ],
      guests: [
        guest(1, 'a', { cpuCount: 8, cpuUsedShare: 0.8, memoryBytes: gib(1), memoryMaxBytes: gib(1) }),
      ],
    });
    const relief = makePlan(saturated, optimize({ weights: { cpu: 1, memory: 1 } }));
    expect(describeOptimizePlan(relief)).to.equal(
      'Optimize would take load off a, which uses 98% of its CPU, with 1 migration',
    );
  });

  it('promises nothing for a plan that lowers neither the spread nor any load', () => {
    const useful = plan({});
    const nodes = useful.nodes.map(({ planned: _, ...unchanged }) => unchanged);
    expect(describeOptimizePlan({ ...useful, nodes, predicted: useful.imbalance })).to.equal(
      'Optimize would plan 1 migration, but would not narrow the spread either',
    );
  });

  for (const [situation, misplaced, cutShort, advice] of [
    ['guests stay misplaced', 2, false, 'Optimize would then meet a second obstacle'],
    ['no guest is misplaced', 0, false, 'Optimize finds no migration either'],
    ['guests stay misplaced, but the search was cut short', 2, true, 'Optimize finds no migration either'],
  ] as const) {
    it(`says "${advice}" if Optimize is stuck too, and ${situation}`, () => {
      const stuck = makePlan({ ...UNEVEN, guests: [] }, optimize({ weights: { cpu: 0, memory: 1 } }));
      const unmet = { ...stuck.unmet, before: misplaced, after: misplaced };
      expect(describeOptimizePlan({ ...stuck, unmet, cutShort })).to.equal(advice);
    });
  }

  it('distinguishes why a plan is empty', () => {
    const accepted = plan({ tolerance: 0.7 });
    expect(describeOptimizePlan(accepted)).to.include('accepts the spread of 60 points');
    expect(describeOptimizePlan({ ...accepted, cpuSpread: 'Burst' })).to.include('is a burst');
    expect(describeOptimizePlan({ ...accepted, cpuSpread: 'Unknown' })).to.include('cannot be compared yet');
    expect(describeOptimizePlan(plan({ remainingDailyMigrations: 0 }))).to.include(
      'maxMigrationsPerDay is used up',
    );
  });
});
