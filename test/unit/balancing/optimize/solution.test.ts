import { expect } from 'chai';
import { makePlan } from '../../../../src/balancing/planner.ts';
import { gib, settings } from '../../../support/balancing/cluster-model.ts';
import { steadyCpuHistory } from '../../../support/balancing/cpu-histories.ts';
import { loaded, vm } from '../../../support/balancing/loaded-cluster.ts';

const DEFAULTS = {
  strategy: 'Optimize',
  tolerance: 0.2,
  targetSpread: 0.1,
  minimumGain: 0.01,
  maxMigrations: 100,
} as const;

describe('Optimize with containers that may restart', () => {
  it('reaches its goal with live migrations after it has dropped needless restarts', () => {
    const containers = [100, 101, 102, 103].map((vmid) => vm(vmid, 'a', 1, 1.5, { type: 'lxc' }));
    const vms = [104, 105, 106, 107, 108, 109].map((vmid) => vm(vmid, 'a', 8, 0.9));
    const wanted = settings({ ...DEFAULTS, containers: 'Restart', weights: { cpu: 1, memory: 0 } });
    const { predicted, migrations } = makePlan(loaded(['a', 'b'], [...containers, ...vms]), wanted);

    expect(predicted.value).to.be.at.most(0.1);
    expect(migrations.filter(({ type }) => type === 'lxc').length).to.be.at.most(2);
  });
});

describe('Optimize with an incomplete CPU history', () => {
  const cluster = loaded(
    ['a', 'b'],
    [100, 101].map((vmid) => vm(vmid, 'a', 1, 4)),
  );
  const complete = steadyCpuHistory(cluster);
  const planWith = (changes: object) =>
    makePlan({ ...cluster, cpuHistory: { ...complete, ...changes } }, settings(DEFAULTS));

  it('neither evens out the spread nor calls it a burst', () => {
    expect(planWith({}).migrations).to.have.lengthOf(1);
    const series = new Map([...complete.series].filter(([key]) => key !== 100));
    for (const changes of [{ series }, { unread: new Set([100]) }]) {
      expect(planWith(changes)).to.deep.include({ migrations: [], cpuSpread: 'Unknown' });
    }
  });
});

describe('Optimize with a node that is nearly out of memory, but below relieveAbove', () => {
  it('gives the memory of that node as the evidence for its relief', () => {
    const cluster = loaded(['a', 'b'], [vm(100, 'a', 5, 0.1), vm(101, 'a', 86, 0.1), vm(102, 'b', 76, 0.1)]);
    const wanted = settings({
      ...DEFAULTS,
      relievesTightMemory: true,
      relieveAbove: { cpu: 1, memory: 0.92 },
    });
    const { migrations } = makePlan({ ...cluster, cpuHistory: steadyCpuHistory(cluster) }, wanted);

    expect(migrations.map(({ purpose, evidence }) => [purpose, evidence])).to.deep.equal([
      ['Frees memory on a (91.0% used).', 'Expected memory use of a: 91.0% → 86.0%.'],
    ]);
  });
});

describe('Optimize when its time runs out', () => {
  const guestsOn = (nodes: readonly string[], each: number) =>
    nodes.flatMap((node, position) =>
      Array.from({ length: each }, (_, index) =>
        vm(100 * (position + 1) + index, node, 60 / each, 0, { memoryMaxBytes: gib(200 / each) }),
      ),
    );
  const clusters = {
    'a small cluster': loaded(['a', 'b'], guestsOn(['a'], 3)),
    'several equally busy nodes': loaded(['a', 'b', 'c', 'd', 'e', 'f'], guestsOn(['a', 'b', 'c'], 30)),
    'guests that each gain less than minimumGain': loaded(['a', 'b'], guestsOn(['a'], 200)),
  };
  for (const [title, cluster] of Object.entries(clusters)) {
    it(`keeps its best migrations for ${title}, whenever that happens @extended`, () => {
      const placement = { ...settings().placement, memoryOvercommitRatio: 1 };
      for (const checks of [0, 1, 2, 3, 5, 8, 13, 21, 34, 55, 200]) {
        let left = checks;
        const { migrations } = makePlan(cluster, settings({ ...DEFAULTS, placement }), () => left-- <= 0);

        expect(migrations, `after ${checks} checks`).not.to.be.empty;
        const busy = cluster.guests.map(({ node }) => node);
        expect(busy).not.to.include(migrations[0]?.target);
      }
    });
  }
});
