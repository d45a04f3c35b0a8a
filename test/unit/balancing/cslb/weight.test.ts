import { expect } from 'chai';
import { planCslb } from '../../../../src/balancing/cslb/cslb.ts';
import { freeCores, guestWeight } from '../../../../src/balancing/cslb/weight.ts';
import {
  cluster,
  gib,
  guest,
  type NodeTraits,
  node,
  settings,
} from '../../../support/balancing/cluster-model.ts';

function weigh(traits: readonly NodeTraits[], weights = { cpu: 40, memory: 60 }) {
  const nodes = traits.map((each, index) => node(`pve${index}`, each));
  const plan = planCslb(cluster({ nodes }), settings({ weights }));
  return plan.nodes.map(({ weight, role }) => ({ weight, overloaded: role === 'Overloaded' }));
}

describe('the free cores of an idle node', () => {
  it('are its physical cores if their count is plausible, and otherwise its logical CPUs', () => {
    const coresOf = (traits: NodeTraits) => freeCores(node('pve1', traits).stats);
    expect(coresOf({ cpuCores: 16, cpuFlags: [] })).to.equal(16);
    expect(coresOf({ cpuCores: 1 })).to.equal(1);
    expect(coresOf({ cpuCores: 1, cpuFlags: [] })).to.equal(32);
    expect(coresOf({ cpuCores: 2, cpuSockets: 4 })).to.equal(32);
  });
});

describe('the weight of a guest', () => {
  it('is that of a fully used guest if its size or its use is unknown', () => {
    for (const traits of [{ memoryMaxBytes: 0 }, { memoryBytes: Number.NaN }])
      expect(guestWeight(guest(100, 'pve1', traits), { cpu: 0, memory: 1 })).to.equal(100);
  });
});

describe('the weight of a node', () => {
  it('is 100 when idle and grows as less is free', () => {
    // 0.4 · 16/8 · 100 + 0.6 · 100/25 · 100
    expect(weigh([{}, { load: 8, memoryUsedGib: 75 }])).to.deep.equal([
      { weight: 100, overloaded: false },
      { weight: 320, overloaded: false },
    ]);
  });

  it('counts pages shared by KSM as used', () => {
    expect(weigh([{ memoryUsedGib: 50, ksmSharedBytes: gib(25) }])[0]?.weight).to.equal(280);
  });

  it('takes logical CPUs if cores could not be counted (ARM)', () => {
    const arm = { cpuCores: 1, cpuSockets: 4, cpuThreads: 80, load: 40 };
    expect(weigh([arm])).to.deep.equal([{ weight: 140, overloaded: false }]);
    expect(weigh([{ ...arm, cpuCores: 0, cpuSockets: 0 }])[0]?.weight).to.equal(140);
  });

  it('follows the use of the logical CPUs once the load average exceeds the cores', () => {
    // 0.4 · 32/8 · 100 + 0.6 · 2 · 100
    expect(weigh([{ load: 24, cpuUsedShare: 0.75, memoryUsedGib: 50 }])).to.deep.equal([
      { weight: 280, overloaded: false },
    ]);
  });

  describe('that is overloaded', () => {
    it('is that of fully used CPUs, however high the load average is', () => {
      // 0.4 · 20 · 100 + 0.6 · 100
      expect(weigh([{ load: 32 }, { load: 400 }])).to.deep.equal([
        { weight: 860, overloaded: true },
        { weight: 860, overloaded: true },
      ]);
    });

    it('is finite with all of the memory in use', () => {
      expect(weigh([{ memoryUsedGib: 99 }, { memoryUsedGib: 100 }])).to.deep.equal([
        { weight: 3_373, overloaded: false },
        { weight: 4_040, overloaded: true },
      ]);
    });

    it('ignores a resource with no weight', () => {
      expect(weigh([{ load: 40, memoryUsedGib: 50 }], { cpu: 0, memory: 1 })).to.deep.equal([
        { weight: 200, overloaded: false },
      ]);
      expect(weigh([{ load: 8, memoryUsedGib: 100 }], { cpu: 1, memory: 0 })).to.deep.equal([
        { weight: 200, overloaded: false },
      ]);
    });
  });
});
