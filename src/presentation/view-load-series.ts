import type { BalancePolicyStatus } from '../api/generated/balance-policy.ts';
import { maxSampleDistanceMs, parseLoadSeries } from '../controllers/balance-policy/status/load-series.ts';
import type { LoadSeriesView } from './load-chart.ts';

/** Returns the load series of a status, given the usual time between its samples. */
export function viewLoadSeries(
  { loadSeries = [], history = [], totals }: BalancePolicyStatus,
  intervalMs: number,
): LoadSeriesView {
  const samples = parseLoadSeries(loadSeries);
  const succeeded = history.filter(({ outcome }) => outcome === 'Succeeded').toReversed();
  // The history drops its oldest entries first, so it lacks exactly the migrations up to this count.
  const dropped = (totals?.succeeded ?? 0) - succeeded.length;
  const unlisted = samples.flatMap(({ timeMs, migrated }, index) => {
    const count = Math.min(migrated, dropped) - (samples[index - 1]?.migrated ?? migrated);
    return count > 0 ? { timeMs, count } : [];
  });
  // The history uses Proxmox's clock, so each time is clamped to the samples before and after its migration.
  const endTimes = succeeded.map(({ id, endTime }, index) => {
    const earliest = samples.findLast(({ migrated }) => migrated <= dropped + index)?.timeMs;
    const latest =
      samples.find(({ migrated }) => migrated > dropped + index)?.timeMs ?? Number.POSITIVE_INFINITY;
    return [id, Math.min(latest, Math.max((earliest ?? 0) + 1, Date.parse(endTime)))] as const;
  });
  return {
    samples,
    maxAgeMs: maxSampleDistanceMs(intervalMs),
    unlisted,
    endTimesMs: Object.fromEntries(endTimes),
  };
}
