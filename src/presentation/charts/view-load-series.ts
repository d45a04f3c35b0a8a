import type { BalancePolicyStatus } from '../../api/generated/balance-policy.ts';
import { maxSampleDistanceMs, parseLoadSeries } from '../../policy/status/load-series.ts';
import type { LoadSample, LoadSeriesView } from './load-chart.ts';

/** Returns the load series of a status, given the usual time between its samples. */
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
 * Returns when the policy's nth successful migration ended, on the samples' clock. `endMs` is in Proxmox
 * time, which may differ. If necessary, the time is moved to before the first sample that counts the
 * migration, and after the previous sample.
 */
function alignEndTime(endMs: number, nth: number, samples: readonly LoadSample[]): number {
  const beforeMs = samples.findLast(({ migrated }) => migrated < nth)?.timeMs;
  const afterMs = samples.find(({ migrated }) => migrated >= nth)?.timeMs;
  if (beforeMs === undefined) return Math.min(endMs, afterMs ?? endMs);
  if (afterMs === undefined) return Math.max(endMs, beforeMs);
  return endMs > beforeMs && endMs <= afterMs ? endMs : (beforeMs + afterMs) / 2;
}
