import { expect } from 'chai';
import { withAverageLoads } from '../../../../src/balancing/load/average-load.ts';
import { withoutOutdatedCpu } from '../../../../src/balancing/load/saturated-samples.ts';
import type { Cluster } from '../../../../src/balancing/model/cluster.ts';
import { minutesOf, NOW, sampleOf } from '../../../support/balancing/load-samples.ts';
import { steadyNodes, vm } from '../../../support/balancing/steady-nodes.ts';

/** Returns three nodes of 32 CPUs. The guests 100 and 101 share so many CPUs, and 101 runs on the given node. */
const using = (cpus: number, node = 'pve1', memoryGib = 20) =>
  steadyNodes([
    vm(100, memoryGib, cpus / 2),
    vm(101, 20, cpus / 2, { node }),
    vm(200, 20, 4),
    vm(300, 20, 4),
  ]);
const [CALM, SATURATED] = [using(8), using(32)];
const times = (count: number, cluster: Cluster) => Array<Cluster>(count).fill(cluster);

/** Returns how many of the samples count for each of these nodes and guests. */
function countsOf(keys: readonly (string | number)[], cluster: Cluster, samples = minutesOf()) {
  const kept = withoutOutdatedCpu(samples, cluster, NOW);
  return keys.map((key) => kept.filter((sample) => sample.keys.includes(key)).length);
}

describe('the samples that describe the CPU load of a saturated node', () => {
  it('begin with a saturation of five minutes, for that node and its guests alone', () => {
    const samples = minutesOf(...times(3, CALM), ...times(5, SATURATED));
    expect(countsOf(['pve1', 100, 101, 'pve2', 200], SATURATED, samples)).to.deep.equal([5, 5, 5, 8, 8]);
  });

  for (const [situation, samples] of [
    ['is four samples old', minutesOf(...times(3, CALM), ...times(4, SATURATED))],
    ['has paused', minutesOf(CALM, ...times(4, SATURATED), CALM, SATURATED)],
    ['has ended', minutesOf(CALM, ...times(6, SATURATED), CALM)],
    ['shows only in one sample after a gap', [sampleOf(CALM, 600), sampleOf(SATURATED, 30)]],
  ] as const) {
    it(`are all samples if the saturation ${situation}`, () => {
      expect(withoutOutdatedCpu(samples, SATURATED, NOW)).to.deep.equal(samples);
    });
  }

  it("begin after a guest has left that node, also for the guest's target, but for no other node", () => {
    const relieved = using(38, 'pve2');
    const samples = minutesOf(CALM, SATURATED, SATURATED, relieved);
    const keys = ['pve1', 100, 'pve2', 101, 200, 'pve3', 300];
    expect(countsOf(keys, relieved, samples)).to.deep.equal([1, 1, 1, 1, 1, 4, 4]);
  });

  it('are all samples if a guest has left a node that had free CPUs', () => {
    const samples = minutesOf(CALM, CALM);
    expect(withoutOutdatedCpu(samples, using(8, 'pve2'), NOW)).to.deep.equal(samples);
  });

  it('are all samples if the saturated node keeps its guests, and a guest moves between other nodes', () => {
    const busy = [vm(100, 20, 16), vm(101, 20, 16)];
    const others = [vm(200, 20, 4), vm(300, 20, 4)];
    const withGuestOn = (node: string) => steadyNodes([...busy, ...others, vm(201, 4, 1, { node })]);
    const samples = minutesOf(withGuestOn('pve2'), withGuestOn('pve2'));
    expect(withoutOutdatedCpu(samples, withGuestOn('pve3'), NOW)).to.deep.equal(samples);
  });

  it('give Optimize its average of CPU use, while memory is averaged over all samples', () => {
    const samples = minutesOf(...times(6, using(8, 'pve1', 10)), ...times(5, SATURATED));
    const [guest] = withAverageLoads(SATURATED, samples, { now: NOW, milliseconds: 900_000 }).guests;
    expect(guest?.average).to.deep.equal({ busyCpus: 16, memoryBytes: 15 * 2 ** 30 });
  });
});
