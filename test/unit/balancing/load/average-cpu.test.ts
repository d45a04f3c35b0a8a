import { expect } from 'chai';
import { withAverageCpu } from '../../../../src/balancing/load/average-cpu.ts';
import type { LoadSample } from '../../../../src/balancing/load/load-history.ts';
import {
  type Cluster,
  hasAverageCpu,
  onlineNodes,
  withStats,
} from '../../../../src/balancing/model/cluster.ts';
import { balanceSettings } from '../../../../src/policy/settings.ts';
import { minutesOf, NOW, sampleOf } from '../../../support/balancing/load-samples.ts';
import { ballast, planWith, steadyNodes, vm } from '../../../support/balancing/steady-nodes.ts';
import { policySpec } from '../../../support/policies/policy-spec.ts';

/** Returns nodes of 32 CPUs. The two guests of pve1 share so many of them. */
const using = (cpus: number, traits: Partial<Cluster> = {}) =>
  steadyNodes([vm(100, 20, cpus / 2), vm(101, 20, cpus / 2), ballast(200, 40, 8)], traits);

const averaged = (cluster: Cluster, samples: readonly LoadSample[], spec: object = {}) =>
  withAverageCpu(cluster, balanceSettings(policySpec(spec)), samples, NOW);

const busyCpus = (cluster: Cluster) => ({
  nodes: onlineNodes(cluster).map(({ stats }) => 32 * stats.cpuUsedShare),
  guests: cluster.guests.map(({ cpuUsedShare }) => 32 * cpuUsedShare),
});

describe('the CPU use by which Cslb decides', () => {
  it('is the mean of the present reading and the samples, for nodes and for guests', () => {
    const cluster = averaged(using(24), minutesOf(using(8), using(8), using(8)));
    expect(busyCpus(cluster)).to.deep.equal({ nodes: [12, 8], guests: [6, 6, 8] });
  });

  it('is reported beside the present reading, and gives the score whatever the load averages are', () => {
    const lagging = withStats(using(8), () => ({ loadAverage: [1, 1, 1] }));
    const [node] = planWith(averaged(lagging, minutesOf(using(20), using(20)))).plan.nodes;
    expect(node).to.include({ cpuUsedShare: 0.5, weight: 40 / 0.5 + 60 / 0.6 });
    expect(node?.present?.cpuUsedShare).to.equal(0.25);
  });

  it("counts a migrated guest's past on its present node", () => {
    const moved = steadyNodes([vm(100, 20, 2), vm(101, 20, 2, { node: 'pve2' }), ballast(200, 40, 8)]);
    expect(busyCpus(averaged(moved, minutesOf(using(16), using(16)))).nodes).to.deep.equal([6, 14]);
  });

  it('leaves out a guest that has stopped, and counts a new guest with its reading', () => {
    const guests = [vm(100, 20, 8), vm(101, 0, 0, { status: 'stopped' }), vm(102, 4, 3), ballast(200, 40, 8)];
    const cluster = averaged(steadyNodes(guests), minutesOf(using(16), using(16)));
    expect(busyCpus(cluster)).to.deep.equal({ nodes: [11, 8], guests: [8, 0, 3, 8] });
  });

  it("includes a spike of the host's own load in part, and a load that has ended not at all", () => {
    const duringBackup = withStats(using(8), ({ name }) =>
      name === 'pve1' ? { cpuUsedShare: 20 / 32 } : {},
    );
    expect(busyCpus(averaged(duringBackup, minutesOf(using(8), using(8)))).nodes).to.deep.equal([12, 8]);
    expect(busyCpus(averaged(using(8), minutesOf(duringBackup, duringBackup))).nodes).to.deep.equal([8, 8]);
  });

  it('is the mean for a node that is saturated only in the present reading', () => {
    const cluster = averaged(using(32), minutesOf(using(8), using(8), using(8)));
    expect(busyCpus(cluster).nodes).to.deep.equal([14, 8]);
  });

  it('is the present reading for a node whose saturation the latest sample confirms', () => {
    const cluster = averaged(using(32), minutesOf(using(8), using(8), using(32)));
    expect(busyCpus(cluster)).to.deep.equal({ nodes: [32, 8], guests: [16, 16, 8] });
  });

  for (const [change, usual, latest, isReading] of [
    ['has risen by more than 30 points', 4, [20, 20, 20], true],
    ['has risen by less', 4, [16, 16, 16], false],
    ['has taken most of its free CPUs', 24, [31, 31, 31], true],
    ['has risen, apart from a dip in the latest sample', 4, [28, 4, 28], true],
    ['has fallen by more than 15 points', 24, [24, 16, 16], true],
    ['has fallen by less', 24, [24, 20, 20], false],
    ['has dipped in one reading', 24, [24, 24, 2], false],
  ] as const) {
    it(`is the ${isReading ? 'present reading' : 'mean'} for a node whose load ${change}`, () => {
      const [first, second, present] = latest;
      const past = [...Array<number>(7).fill(usual), first, second].map((cpus) => using(cpus));
      const [node] = onlineNodes(averaged(using(present), minutesOf(...past)));
      expect(node && hasAverageCpu(node.stats)).to.equal(!isReading);
    });
  }

  it('is the mean if the present reading is a spike, and only one sample is recent', () => {
    const samples = [420, 360, 300, 240, 90].map((age) => sampleOf(using(8), age));
    expect(busyCpus(averaged(using(32), samples)).nodes).to.deep.equal([12, 8]);
  });

  it('is the present reading for a node that has become saturated during a gap in the samples', () => {
    const samples = [420, 360, 300].map((age) => sampleOf(using(8), age));
    expect(busyCpus(averaged(using(32), samples)).nodes).to.deep.equal([32, 8]);
  });

  it('is the present reading for a node that one guest saturates', () => {
    const cluster = steadyNodes([vm(100, 20, 31), vm(101, 20, 1), ballast(200, 40, 8)]);
    expect(busyCpus(averaged(cluster, minutesOf(using(8), using(8)))).nodes).to.deep.equal([32, 8]);
  });

  it('sends no guest to a target that has no CPUs for it in the present reading', () => {
    const withTargetAt = (cpus: number) =>
      steadyNodes([vm(100, 30, 12), vm(101, 30, 12), ballast(200, 4, cpus / 2), ballast(201, 4, cpus / 2)]);
    const samples = minutesOf(...Array.from({ length: 9 }, () => withTargetAt(2)));
    const movesAt = (cpus: number) => planWith(averaged(withTargetAt(cpus), samples)).moves;
    expect([18, 22].map(movesAt)).to.deep.equal([['100 pve2'], []]);
  });

  it("is the guests' mean on a node that has been saturated in all samples", () => {
    const uneven = steadyNodes([vm(100, 20, 19), vm(101, 20, 13), ballast(200, 40, 8)]);
    expect(busyCpus(averaged(uneven, minutesOf(using(32), using(32)))).guests).to.deep.equal([17, 15, 8]);
  });

  const relieved = steadyNodes([vm(100, 20, 19), vm(101, 20, 19, { node: 'pve2' }), ballast(200, 40, 8)]);
  const steady = minutesOf(using(8), using(8));
  for (const [situation, cluster, samples, spec] of [
    ['there are no samples', using(24), [], {}],
    ['there is only one sample', using(24), minutesOf(using(8)), {}],
    ['the samples are from before a gap', using(24), [720, 660].map((age) => sampleOf(using(8), age)), {}],
    ['one of two samples may be that reading', using(24), [65, 5].map((age) => sampleOf(using(8), age)), {}],
    ['a guest has since left a saturated node', relieved, minutesOf(using(32), using(32)), {}],
    ['minimumGain is 0%', using(24), steady, { stabilization: { minimumGain: '0%' } }],
    ['the strategy is Optimize', using(24), steady, { strategy: 'Optimize' }],
  ] as const) {
    it(`is the present reading if ${situation}`, () => {
      expect(averaged(cluster, samples, spec)).to.deep.equal(cluster);
    });
  }

  it('is the present reading only for the node of an unreadable guest', () => {
    const cpusWith = (node: string) => {
      const unreadable = [{ vmid: 102, node }] as unknown as Cluster['unreadable'];
      return busyCpus(averaged(using(14, { unreadable }), steady)).nodes[0];
    };
    expect(['pve1', 'pve2'].map(cpusWith)).to.deep.equal([14, 10]);
  });

  it('is the present reading for a node that was offline in the samples', () => {
    const alone = steadyNodes([vm(100, 20, 4), vm(101, 20, 4)]);
    const nodes = onlineNodes(averaged(using(8), minutesOf(alone, alone)));
    expect(nodes.map(({ stats }) => stats.presentCpuShare)).to.deep.equal([0.25, undefined]);
  });

  it('is 0 for a guest whose CPU count is unknown', () => {
    const cluster = steadyNodes([vm(100, 20, 0, { cpuCount: 0 }), vm(101, 20, 4), ballast(200, 40, 8)]);
    expect(busyCpus(averaged(cluster, steady)).guests[0]).to.equal(0);
  });

  it('stays the mean for a node that is nearly always saturated', () => {
    const [node] = onlineNodes(averaged(using(32), minutesOf(using(31), using(32), using(32))));
    expect(node?.stats).to.include({ cpuUsedShare: 31.75 / 32, presentCpuShare: 1 });
  });
});
