// @extended: It is slow.
import { expect } from 'chai';
import type { PlacementRule } from '../../../../../src/balancing/model/placement.ts';
import type { Plan } from '../../../../../src/balancing/model/plan.ts';
import { planOptimize } from '../../../../../src/balancing/optimize/optimize.ts';
import { summarize } from '../../../../../src/policy/status/policy-conditions.ts';
import { loaded, vm } from '../../../../support/balancing/loaded-cluster.ts';
import { optimize, rule } from '../../../../support/balancing/placement-settings.ts';
import { planRounds } from '../../../../support/balancing/planned-rounds.ts';

const MARKS = { relieveAbove: { memory: 0.9, cpu: 0.95 }, tolerance: 0.2 };
const NODES = ['pve1', 'pve2', 'pve3'];

function movesOf({ migrations }: Plan): string[] {
  return migrations.map(({ vmid, source, target }) => `${vmid} ${source} ${target}`);
}

describe('a node above relieveAbove', () => {
  const full = [vm(101, 'pve1', 8), vm(102, 'pve1', 85), vm(103, 'pve2', 75), vm(104, 'pve3', 80)];

  it('is relieved though the loads are even, whatever minimumGain says', () => {
    const plan = planOptimize(loaded(NODES, full), optimize({ ...MARKS, minimumGain: 0.5 }));

    expect(plan.result.kind).to.equal('Imbalanced');
    expect(plan.fullNodes).to.deep.equal([
      { name: 'pve1', resource: 'memory', usedShare: 0.93, relieveAbove: 0.9 },
    ]);
    expect(movesOf(plan)).to.deep.equal(['101 pve1 pve2']);
    expect(plan.migrations[0]?.reason).to.match(/^relieves pve1, which uses too much memory: /);
    const without = planOptimize(loaded(NODES, full), optimize({ tolerance: 0.2 }));
    expect(without).to.deep.include({ result: { kind: 'Balanced' }, migrations: [] });
  });

  it('is relieved of CPU load as well', () => {
    const busy = [
      vm(101, 'pve1', 1, 28),
      vm(102, 'pve1', 1, 3),
      vm(103, 'pve2', 1, 26),
      vm(104, 'pve3', 1, 26),
    ];
    const plan = planOptimize(loaded(NODES, busy), optimize(MARKS));

    expect(movesOf(plan)).to.deep.equal(['102 pve1 pve2']);
  });

  it('fills no other node above it, and is named when nothing helps', () => {
    const guests = [vm(101, 'pve1', 12), vm(102, 'pve1', 80), vm(103, 'pve2', 80), vm(104, 'pve3', 80)];
    const plan = planOptimize(loaded(NODES, guests), optimize(MARKS));

    expect(plan).to.deep.nested.include({ 'result.kind': 'Exhausted', migrations: [] });
    expect(summarize(plan)).to.include(
      'pve1 uses 92.0% of its memory (limit: 90.0%, set by relieveAbove.memory)',
    );
    expect(plan.skipped.map(({ reason }) => reason)).to.deep.equal([
      'it would make every target too full (see relieveAbove)',
      'pve2 has no room for its memory',
    ]);
  });

  describe('with a broken rule, if no other node has room', () => {
    const guests = [
      ...[0, 1, 2, 3, 4, 5, 6, 7].map((index) => vm(100 + index, 'pve1', 12)),
      ...[0, 1, 2, 3, 4, 5, 6].flatMap((index) => [vm(200 + index, 'pve2', 13), vm(300 + index, 'pve3', 13)]),
    ];
    const relieveAbove = { memory: 0.92, cpu: 0.95 };
    const placement = { rules: [rule('AntiAffinity', [100, 101])] };
    const settings = optimize({ ...MARKS, relieveAbove, minimumGain: 0.01, placement });

    it('is named with the lack of room, and minimumGain is not blamed', () => {
      const plan = planOptimize(loaded(NODES, guests), settings);

      expect(summarize(plan)).to.include('pve1 uses 96.0% of its memory').and.not.include('minimumGain');
      expect(plan.skipped.map(({ reason }) => reason).join()).to.include('has no room for its memory');
    });

    it('does not make the search repeat a round that has moved nothing', () => {
      let polls = 0;
      planOptimize(loaded(NODES, guests), settings, () => {
        polls += 1;
        return false;
      });
      // The search polls at a fixed stride. One round takes about 4,000 polls, and up to eight rounds may run.
      expect(polls).to.be.below(8_000);
    });
  });

  it('gets no guest for the sake of balance', () => {
    // To even out the CPU load, pve2 would have to take 10 GiB more.
    const guests = [vm(101, 'pve1', 10, 8), vm(102, 'pve1', 10, 8), vm(103, 'pve2', 85)];
    const wanted = { ...MARKS, weights: { cpu: 1, memory: 1 }, tolerance: 0.3 };
    const names = ['pve1', 'pve2'];
    const moves = movesOf(planOptimize(loaded(names, guests), optimize(wanted)));

    expect(moves).to.not.include('101 pve1 pve2').and.to.not.include('102 pve1 pve2');
  });

  it('may come about if a node is drained or a rule restored', () => {
    const guests = [vm(101, 'pve1', 20), vm(102, 'pve2', 80)];
    const model = loaded(['pve1', 'pve2'], guests);
    const drained = planOptimize(model, optimize({ ...MARKS, placement: { drainNodes: ['pve1'] } }));
    expect(movesOf(drained)).to.deep.equal(['101 pve1 pve2']);
    const together = { rules: [rule('Affinity', [101, 102])] };
    expect(planOptimize(model, optimize({ ...MARKS, placement: together })).migrations).to.have.length(1);
  });

  describe('is relieved first', () => {
    const crowded = Array.from({ length: 14 }, (_, at) => vm(200 + at, 'pve1', 7));

    it('before small replicas are spread, and none of them goes there until then', () => {
      const replicas = [vm(101, 'pve2', 1), vm(102, 'pve2', 1), vm(103, 'pve3', 1), vm(104, 'pve3', 1)];
      const placement = { rules: [rule('Spread', [101, 102, 103, 104])] };
      const model = loaded(NODES, [...crowded, ...replicas]);
      const settings = optimize({ ...MARKS, tolerance: 1, placement, maxMigrations: 1 });
      const done = planRounds(model, settings, { rounds: 6, noise: 0, seed: 1 });

      expect(done.map(({ source }) => source === 'pve1')).to.deep.equal([true, true, false]);
      expect(done.at(-1)?.target).to.equal('pve1');
    });

    it('before another node is drained', () => {
      const model = loaded(NODES, [...crowded, vm(101, 'pve2', 0.5), vm(102, 'pve2', 0.5)]);
      const placement = { drainNodes: ['pve2'] };
      const plan = planOptimize(model, optimize({ ...MARKS, tolerance: 1, placement }));

      expect(plan.migrations.map(({ source }) => source)).to.deep.equal(['pve1', 'pve1', 'pve2', 'pve2']);
      expect(new Set(plan.migrations.map(({ target }) => target))).to.deep.equal(new Set(['pve3']));
    });
  });

  it('gets a guest of a rule only where no other node will do', () => {
    const model = loaded(NODES, [
      vm(100, 'pve1', 95),
      vm(101, 'pve2', 1),
      vm(102, 'pve2', 1),
      vm(103, 'pve3', 50),
    ]);
    const planWith = (wanted: PlacementRule) =>
      movesOf(planOptimize(model, optimize({ ...MARKS, tolerance: 1, placement: { rules: [wanted] } })));

    expect(planWith(rule('AntiAffinity', [101, 102]))).to.deep.equal(['101 pve2 pve3']);
    expect(planWith(rule('Pin', [101], { nodes: ['pve1'] }))).to.deep.equal(['101 pve2 pve1']);
  });

  it('is not looked for if the resource does not count', () => {
    const plan = planOptimize(loaded(NODES, full), optimize({ ...MARKS, weights: { cpu: 1, memory: 0 } }));

    expect(plan).to.deep.include({ result: { kind: 'Balanced' }, fullNodes: [] });
  });
});

describe('a cluster below ignoreBelow', () => {
  const uneven = [vm(101, 'pve1', 15), vm(102, 'pve1', 15), vm(103, 'pve1', 4), vm(104, 'pve2', 2)];
  const model = loaded(['pve1', 'pve2'], uneven);

  it('is balanced however uneven it is', () => {
    const plan = planOptimize(model, optimize({ ignoreBelow: 0.4 }));

    expect(plan).to.deep.include({
      result: { kind: 'Balanced' },
      idleBelow: 0.4,
      migrations: [],
      skipped: [],
    });
  });

  it('is balanced as usual once one node is above it: not just until it is below again', () => {
    const plan = planOptimize(model, optimize({ ignoreBelow: 0.33 }));

    expect(plan).to.deep.include({ result: { kind: 'Imbalanced' }, idleBelow: undefined });
    expect(plan.predicted.value).to.be.at.most(0.1);
  });

  it('still keeps rules and drains nodes', () => {
    const placement = { rules: [rule('AntiAffinity', [101, 102])] };
    const restored = planOptimize(model, optimize({ ignoreBelow: 0.4, placement }));
    expect(restored.result.kind).to.equal('Imbalanced');
    expect(restored.migrations).to.have.length(1);
    const drained = planOptimize(model, optimize({ ignoreBelow: 0.4, placement: { drainNodes: ['pve2'] } }));
    expect(movesOf(drained)).to.deep.equal(['104 pve2 pve1']);
  });
});
