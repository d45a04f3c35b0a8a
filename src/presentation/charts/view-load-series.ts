import type { BalancePolicyStatus } from '../../api/generated/balance-policy.ts';
import { maxSampleDistanceMs, parseLoadSeries } from '../../policy/status/load-series.ts';
import type { LoadSeriesView, SeriesSample } from './load-chart.ts';

/**
 * Builds the load chart's data from a policy's status. `intervalMs` is the usual time between two samples.
 */
export function viewLoadSeries(
  { loadSeries = [], history = [], totals }: BalancePolicyStatus,
  intervalMs: number,
): LoadSeriesView {
  const samples = parseLoadSeries(loadSeries);
  const succeeded = history.filter(({ outcome }) => outcome === 'Succeeded').toReversed();
  // The history drops its oldest entries first, so the missing migrations are the earliest ones.
  const dropped = (totals?.succeeded ?? 0) - succeeded.length;
  const unlisted = samples.flatMap(({ timeMs, migrated }, index) => {
    const count = Math.min(migrated, dropped) - (samples[index - 1]?.migrated ?? migrated);
    return count > 0 ? { timeMs, count } : [];
  });
  const endTimes = succeeded.map(
    ({ id, endTime }, index) =>
      [id, alignEndTime(Date.parse(endTime), dropped + index + 1, samples)] as const,
  );
  return {
    samples,
    maxAgeMs: maxSampleDistanceMs(intervalMs),
    unlisted,
    endTimesMs: Object.fromEntries(endTimes),
  };
}

/**
 * Returns the chart time for the end of the policy's nth successful migration. `endMs` comes from the Proxmox
 * clock, which may differ from the clock that timestamps the samples. If necessary, the time is shifted so
 * that it lies between the samples taken just before and just after the migration ended.
 */
function alignEndTime(endMs: number, nth: number, samples: readonly SeriesSample[]): number {
  const beforeMs = samples.findLast(({ migrated }) => migrated < nth)?.timeMs;
  const afterMs = samples.find(({ migrated }) => migrated >= nth)?.timeMs;
  if (beforeMs === undefined) return Math.min(endMs, afterMs ?? endMs);
  if (afterMs === undefined) return Math.max(endMs, beforeMs);
  return endMs > beforeMs && endMs <= afterMs ? endMs : (beforeMs + afterMs) / 2;
}
