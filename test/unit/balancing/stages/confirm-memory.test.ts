import { expect } from 'chai';
import { halfwayLimit } from '../../../../src/balancing/load/halfway-memory.ts';
import { makePlan } from '../../../../src/balancing/planner.ts';
import { confirmMissingMemory } from '../../../../src/balancing/stages/confirm-memory.ts';
import type { NextStage } from '../../../../src/balancing/stages/stage.ts';
import { gib } from '../../../support/balancing/cluster-model.ts';
import { steadyCpuHistory } from '../../../support/balancing/cpu-histories.ts';
import { loaded, vm } from '../../../support/balancing/loaded-cluster.ts';
import { optimize } from '../../../support/balancing/placement-settings.ts';

const FULL = loaded(['a', 'b'], [vm(1, 'a', 16, 12), vm(8, 'a', 70, 20), vm(9, 'b', 86, 1)]);
const SETTINGS = optimize({ relieveAbove: { cpu: 0.95, memory: 0.92 }, exclusions: { vmids: [8, 9] } });

describe('an estimate of missing memory', () => {
  function confirm(lackGib: number, { elapsedFraction = 0, cutShort = false } = {}) {
    const { missingMemory: _, ...stuck } = makePlan(FULL, SETTINGS);
    const lacks = [{ node: 'b', bytes: gib(lackGib) }];
    const memoryEstimates = [{ node: 'a', lacks, isExchange: false, countsPeaks: false }];
    let trials = 0;
    const next: NextStage = ({ cluster } = {}) => {
      if (cluster === undefined) return { ...stuck, memoryEstimates };
      trials += 1;
      return { ...makePlan(cluster, SETTINGS), cutShort };
    };
    const shouldStop = (fraction = 1) => elapsedFraction >= fraction;
    const plan = confirmMissingMemory({ cluster: FULL, settings: SETTINGS, shouldStop }, next);
    return { lacks: plan.missingMemory?.[0]?.lacks, trials };
  }

  it('is rounded up, and kept if one trial relieves the node', () => {
    expect(confirm(19.91)).to.deep.equal({ lacks: [{ node: 'b', bytes: gib(20) }], trials: 1 });
  });

  it('is dropped if the amount is too small for a migration', () => {
    expect(confirm(3)).to.deep.equal({ lacks: undefined, trials: 1 });
  });

  it('is dropped if its trial times out', () => {
    expect(confirm(20, { cutShort: true })).to.deep.equal({ lacks: undefined, trials: 1 });
  });

  it('is dropped without a trial once half of the planning timeout has passed', () => {
    expect(confirm(20, { elapsedFraction: 0.5 })).to.deep.equal({ lacks: undefined, trials: 0 });
  });
});

describe('the higher memory limit halfway through an exchange', () => {
  it('applies only to a cluster with enough load history', () => {
    const recorded = { ...FULL, cpuHistory: steadyCpuHistory(FULL) };
    const clusters = [FULL, { ...recorded, unsettledLoad: 'The history is short' }, recorded];

    const limits = clusters.map((each) => halfwayLimit(each, { ...SETTINGS, halfwayMemory: 0.96 }));

    expect(limits).to.deep.equal([undefined, undefined, 0.96]);
  });
});
