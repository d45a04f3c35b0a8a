import { expect } from 'chai';
import { withAverageLoads } from '../../../../src/balancing/load/average-load.ts';
import type { LoadSample } from '../../../../src/balancing/load/load-history.ts';
import {
  restartedCpuAverages,
  withRestartedInterval,
} from '../../../../src/balancing/load/saturated-samples.ts';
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
const [CALM, SATURATED, RELIEVED] = [using(8), using(32), using(40, 'pve2')];
const WINDOW = { now: NOW, milliseconds: 900_000 };
const times = (count: number, cluster: Cluster) => Array<Cluster>(count).fill(cluster);
const restarted = (cluster: Cluster, samples: readonly LoadSample[]) =>
  Object.fromEntries(restartedCpuAverages(cluster, samples, WINDOW));

describe('the CPU averages that Optimize starts again', () => {
  it('begin with a saturation of five minutes, for that node and its guests alone', () => {
    const samples = minutesOf(...times(3, CALM), ...times(5, SATURATED));
    expect(restarted(SATURATED, samples)).to.deep.equal({ pve1: 0, 100: 16, 101: 16 });
  });

  for (const [situation, samples] of [
    ['is four samples old', minutesOf(...times(3, CALM), ...times(4, SATURATED))],
    ['has paused', minutesOf(CALM, ...times(4, SATURATED), CALM, SATURATED)],
    ['has ended', minutesOf(CALM, ...times(6, SATURATED), CALM)],
    ['shows only in one sample after a gap', [sampleOf(CALM, 600), sampleOf(SATURATED, 30)]],
    ['has filled the window', minutesOf(CALM, ...times(15, SATURATED))],
  ] as const) {
    it(`are none if the saturation ${situation}`, () => {
      expect(restarted(SATURATED, samples)).to.deep.equal({});
    });
  }

  it("begin after a guest has left a saturated node, also for the guest's target, but for no other node", () => {
    const samples = minutesOf(CALM, SATURATED, SATURATED, using(36, 'pve2'));
    expect(restarted(RELIEVED, samples)).to.deep.equal({ pve1: 0, 100: 19, pve2: 0, 101: 19, 200: 4 });
  });

  it("leave out a sample in which a node's statistics lag behind the migration", () => {
    const lagging = { ...sampleOf(RELIEVED, 30), keys: [100], values: Float32Array.of(16, 0) };
    expect(restarted(RELIEVED, [sampleOf(SATURATED, 90), lagging])).to.include({ 100: 20 });
  });

  it('leave out a stopped guest, and a sample from before the clock was set back', () => {
    const stopped = vm(102, 4, 0, { status: 'stopped' });
    const cluster = { ...RELIEVED, guests: [...RELIEVED.guests, stopped] };
    const averages = restarted(cluster, [sampleOf(SATURATED, 30), sampleOf(using(8, 'pve2'), -30)]);
    expect(averages).to.include({ 100: 20 }).and.not.to.have.property('102');
  });

  it('are none if a guest has left a node that had free CPUs', () => {
    expect(restarted(using(8, 'pve2'), minutesOf(CALM, CALM))).to.deep.equal({});
  });

  it('are none if the saturated node keeps its guests, and a guest moves between other nodes', () => {
    const staying = [vm(100, 20, 16), vm(101, 20, 16), vm(200, 20, 4), vm(300, 20, 4)];
    const withGuestOn = (node: string) => steadyNodes([...staying, vm(201, 4, 1, { node })]);
    expect(restarted(withGuestOn('pve3'), minutesOf(...times(2, withGuestOn('pve2'))))).to.deep.equal({});
  });

  it('replace the average of CPU use, while memory is averaged over all samples', () => {
    const samples = minutesOf(...times(6, using(8, 'pve1', 10)), ...times(5, SATURATED));
    const cpus = restartedCpuAverages(SATURATED, samples, WINDOW);
    const [guest] = withAverageLoads(SATURATED, samples, WINDOW, cpus).guests;
    expect(guest?.average).to.deep.equal({ busyCpus: 16, memoryBytes: 15 * 2 ** 30 });
  });

  it('replace only the newest interval of the CPU history, by the present reading until there is a sample', () => {
    const series = new Map([100, 300].map((vmid) => [vmid, Float32Array.of(16, 3)]));
    const history = withRestartedInterval({ series, unread: new Set() }, RELIEVED, minutesOf(SATURATED), NOW);
    expect([...history.series].map(([key, values]) => [key, ...values])).to.deep.equal([
      [100, 20, 3],
      [300, 16, 3],
    ]);
  });

  it('leave a guest marked as unread if its CPU history has not been read', () => {
    const unread = { series: new Map(), unread: new Set([100]) };
    expect(withRestartedInterval(unread, RELIEVED, minutesOf(SATURATED), NOW)).to.deep.equal({
      series: new Map(),
      unread: new Set([100]),
    });
  });
});
