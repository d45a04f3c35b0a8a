import type { BalancePolicyStatus } from '../api/generated/balance-policy.ts';
import { maxSampleDistanceMs, parseLoadSeries } from '../controllers/balance-policy/status/load-series.ts';
import type { LoadSeriesView } from './load-chart.ts';

/** Returns the load series of a status, given the usual time between its samples. */
export function viewLoadSeries(
  { loadSeries = [], history = [], totals }: BalancePolicyStatus,
  intervalMs: number,
): LoadSeriesView {
  const samples = parseLoadSeries(loadSeries);
  // The history drops its oldest entries first, so it lacks exactly the migrations up to this count.
  const dropped = (totals?.succeeded ?? 0) - history.filter(({ outcome }) => outcome === 'Succeeded').length;
  const unlisted = samples.flatMap(({ timeMs, migrated }, index) => {
    const count = Math.min(migrated, dropped) - (samples[index - 1]?.migrated ?? migrated);
    return count > 0 ? { timeMs, count } : [];
  });
  return { samples, maxAgeMs: maxSampleDistanceMs(intervalMs), unlisted };
}
