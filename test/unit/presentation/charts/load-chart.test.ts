import { expect } from 'chai';
import {
  periodsOf,
  samplesToCompare,
  showsBalancing,
  timeTicks,
} from '../../../../src/presentation/charts/load-chart.ts';
import { viewLoadSeries } from '../../../../src/presentation/charts/view-load-series.ts';
import { endedEntry } from '../../../support/policies/demo-policy.ts';
import { loadReading, loadSeriesOf, START_MS } from '../../../support/policies/load-readings.ts';

const minuteOf = (timeMs: number) => (timeMs - START_MS) / 60_000;

describe('the load chart', () => {
  const loadSeries = loadSeriesOf([
    loadReading(0, [20, 70]),
    loadReading(5, [20, 80]),
    loadReading(10, [45, 55], { migrated: 3 }),
    loadReading(60, [45, 55], { migrated: 4 }),
    loadReading(65, [45, undefined], { migrated: 4 }),
  ]);
  const history = [endedEntry(101), endedEntry(102, { outcome: 'Failed' }), endedEntry(103)];
  const view = viewLoadSeries({ loadSeries, history, totals: { succeeded: 4, failed: 1 } }, 300_000);
  const periodsAt = (minute: number) =>
    periodsOf(view, START_MS + minute * 60_000).map(
      ({ kind, fromMs, toMs }) => `${kind} ${minuteOf(fromMs)}-${minuteOf(toMs)}`,
    );

  it('separates measured periods from gaps and incomplete data', () => {
    expect(periodsAt(70)).to.deep.equal(['Measured 0-10', 'Gap 10-60', 'Measured 60-60', 'Partial 60-65']);
  });

  it('ends in a gap once evaluations stop', () => {
    expect(periodsAt(90).at(-1)).to.equal('Gap 65-90');
  });

  it('marks the migrations that the history has dropped, and none twice', () => {
    expect(view.unlisted).to.deep.equal([{ timeMs: START_MS + 600_000, count: 2 }]);
  });

  it("keeps a migration between its two samples if Proxmox's clock is off", () => {
    const skewed = [endedEntry(101), endedEntry(103, { endTime: '2026-01-02T00:00:00Z' })];
    const { endTimesMs } = viewLoadSeries(
      { loadSeries, history: skewed, totals: { succeeded: 4, failed: 0 } },
      0,
    );
    expect(minuteOf(endTimesMs['run-103'] ?? 0)).to.be.within(5, 10);
    expect(minuteOf(endTimesMs['run-101'] ?? 0)).to.be.within(10, 60);
  });

  it('compares the load before the first migration with the last complete sample', () => {
    expect(samplesToCompare(view.samples)?.map(({ timeMs }) => minuteOf(timeMs))).to.deep.equal([5, 60]);
  });

  it('shows balancing only if the policy has migrated a guest between two samples', () => {
    expect(showsBalancing(view.samples)).to.equal(true);
    expect(showsBalancing(view.samples.map((sample) => ({ ...sample, migrated: 4 })))).to.equal(false);
  });

  it('labels a time axis of any length with a few ticks', () => {
    for (const minutes of [3, 50, 1_440, 2_880, 120_000]) {
      expect(timeTicks(START_MS + 1, START_MS + minutes * 60_000).length).to.be.within(2, 5);
    }
  });
});
