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
