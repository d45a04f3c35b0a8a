// @extended: It is slow.
import { expect } from 'chai';
import { parseLoadSeries } from '../../../../src/policy/status/load-series.ts';
import { loadReading, loadSeriesOf, START_MS } from '../../../support/policies/load-readings.ts';
import { createPolicyWorld } from '../../../support/policies/policy-world.ts';

const MINUTE = 60_000;
const every = (step: number, count: number) => Array.from({ length: count }, (_, index) => index * step);
const samplesOf = (...input: Parameters<typeof loadSeriesOf>) =>
  parseLoadSeries(loadSeriesOf(...input)).map((sample) => ({
    ...sample,
    minute: (sample.timeMs - START_MS) / MINUTE,
  }));

describe('the load series', () => {
  it('stores the lowest, mean and highest load, and flags incomplete samples and gaps', () => {
    const series = loadSeriesOf([
      loadReading(0, [20, 20, 80]),
      loadReading(5, [20, 60, undefined], { migrated: 2 }),
      loadReading(15, [undefined, undefined, undefined]),
      loadReading(25, [2, 40, 60], { migrated: 2, drainNodes: ['*1'] }),
    ]);
    expect(series).to.deep.equal([
      '2026-01-01T00:00:00Z memory=20/40/80 cpu=10/20/40 migrated=0',
      '2026-01-01T00:05:00Z memory=20/40/60 cpu=10/20/30 migrated=2 partial',
      '2026-01-01T00:25:00Z memory=40/50/60 cpu=20/25/30 migrated=2 gap',
    ]);
  });

  it('covers two days with 96 samples, and keeps peaks and the edges of gaps', () => {
    const minutes = every(10, 360).filter((minute) => minute <= 2_000 || minute >= 2_100);
    const samples = samplesOf(minutes.map((minute) => loadReading(minute, [30, minute === 1_230 ? 95 : 40])));
    expect(samples).to.have.length(96);
    expect(3_590 - (samples[0]?.minute ?? 0)).to.be.within(46 * 60, 48 * 60);
    expect(samples.map(({ minute }) => minute)).to.include.members([1_220, 1_230, 1_240, 2_000, 3_590]);
    expect(samples.filter(({ followsGap }) => followsGap).map(({ minute }) => minute)).to.deep.equal([2_100]);
  });

  it('bridges no gap, even if there are more gaps than samples', () => {
    const samples = samplesOf(
      every(20, 130).flatMap((minute) => [minute, minute + 1].map((at) => loadReading(at, [40]))),
    );
    for (const [index, { minute, followsGap }] of samples.entries()) {
      expect(followsGap).to.equal(minute - (samples[index - 1]?.minute ?? minute) > 1);
    }
  });

  it('keeps several samples of a weekly policy', () => {
    const week = 7 * 1_440;
    const samples = samplesOf(
      every(week, 3).map((minute) => loadReading(minute, [40], { intervalMs: week * MINUTE })),
    );
    expect(samples.map(({ followsGap }) => followsGap)).to.deep.equal([false, false, false]);
  });

  it('stays in order when the clock is set back', () => {
    const samples = samplesOf([0, 5, 10, 4, 4].map((minute) => loadReading(minute, [40])));
    expect(samples.map(({ minute }) => minute)).to.deep.equal([0, 4]);
  });

  it('reads a damaged line as a gap, and ignores words of later versions', () => {
    const [first = '', second = '', third = ''] = loadSeriesOf(
      every(5, 3).map((minute) => loadReading(minute, [40])),
    );
    const samples = parseLoadSeries([`${first} disk=1/2/3`, second.replace('40', 'x'), third]);
    expect(samples.map(({ followsGap }) => followsGap)).to.deep.equal([false, true]);
  });

  it('grows in the one write of each evaluation, survives a restart, and shows an outage', async () => {
    const world = createPolicyWorld();
    const samples = () => parseLoadSeries(world.policy().status?.loadSeries ?? []);
    const writes = () => world.api.calls.filter(({ call }) => call === 'applyStatus').length;
    world.apply('lab', { spec: { mode: 'DryRun', interval: '5m' } });
    await world.run(MINUTE);
    const [firstSamples, firstWrites] = [samples(), writes()];
    await world.run(17 * MINUTE);
    expect(samples()).to.have.length(4);
    expect(writes() - firstWrites).to.equal(3);

    world.restart();
    world.proxmox.quorate = false;
    await world.run(30 * MINUTE);
    world.proxmox.quorate = true;
    await world.run(30 * MINUTE, () => samples().length > 4);
    expect(samples().slice(0, 1)).to.deep.equal(firstSamples);
    expect(samples().map(({ followsGap }) => followsGap)).to.deep.equal([false, false, false, false, true]);
  });
});
