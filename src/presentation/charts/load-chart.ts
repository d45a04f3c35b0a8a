import type { SeriesSample } from '../../policy/status/load-series.ts';

export type { SeriesSample } from '../../policy/status/load-series.ts';

/** A cluster's load over time. */
export interface LoadSeriesView {
  /** The samples, the oldest first. */
  readonly samples: readonly SeriesSample[];
  /** The maximum age of the last sample. If the sample is older, the chart shows a gap after it. */
  readonly maxAgeMs: number;
  /**
   * The migrations that are too old to be in `status.history`, as counts. `timeMs` is the time of the first
   * sample that was taken after those migrations.
   */
  readonly unlisted: readonly { readonly timeMs: number; readonly count: number }[];
  /**
   * The end time of each successful migration of the policy, keyed by the ID of its history entry. The times
   * are adjusted to the clock that timestamps the samples.
   */
  readonly endTimesMs: Readonly<Record<string, number>>;
}

/** A time range of the chart with uniform data quality: complete, partial or missing. */
export interface Period {
  readonly kind: 'Measured' | 'Partial' | 'Gap';
  readonly fromMs: number;
  readonly toMs: number;
  /** The samples to connect with lines. A gap has none. */
  readonly samples: readonly SeriesSample[];
}

/** Splits a series into periods, so that no line is drawn across a gap. */
export function periodsOf({ samples, maxAgeMs }: LoadSeriesView, nowMs: number): readonly Period[] {
  const periods: Period[] = [];
  const addGap = (fromMs: number, toMs: number) => periods.push({ kind: 'Gap', fromMs, toMs, samples: [] });
  for (const [index, sample] of samples.entries()) {
    const previous = samples[index - 1];
    if (previous && sample.followsGap) addGap(previous.timeMs, sample.timeMs);
    const start = previous && !sample.followsGap ? previous : sample;
    const kind = sample.isPartial || start.isPartial ? 'Partial' : 'Measured';
    const extended = periods.at(-1)?.kind === kind ? periods.pop() : undefined;
    periods.push({
      kind,
      fromMs: extended?.fromMs ?? start.timeMs,
      toMs: sample.timeMs,
      samples: [...(extended?.samples ?? [start]), sample],
    });
  }
  const last = samples.at(-1);
  if (last && nowMs - last.timeMs > maxAgeMs) addGap(last.timeMs, nowMs);
  return periods;
}

/**
 * Picks two samples that show whether balancing helped. The first is the last sample before any migration, or
 * the oldest sample if nothing migrated. The second is the newest sample. Samples with `isPartial` are
 * ignored. Returns undefined if there are fewer than two complete samples.
 */
export function samplesToCompare(
  samples: readonly SeriesSample[],
): readonly [SeriesSample, SeriesSample] | undefined {
  const complete = samples.filter(({ isPartial }) => !isPartial);
  const beforeMigration = complete.find(
    ({ migrated }, index) => (complete[index + 1]?.migrated ?? 0) > migrated,
  );
  const [first, last] = [beforeMigration ?? complete[0], complete.at(-1)];
  return first && last && first !== last ? [first, last] : undefined;
}

/** Whether the policy has migrated a guest between two of these samples. Otherwise, no change of the load is its work. */
export function showsBalancing(samples: readonly SeriesSample[]): boolean {
  return samples.some(({ migrated }, index) => migrated > (samples[index - 1]?.migrated ?? migrated));
}

const TICK_INTERVALS_MINUTES = [1, 2, 5, 10, 15, 30, 60, 120, 180, 360, 720, 1_440];
const MAX_TICKS = 5;

/** Returns round local times for the labels of a time axis. */
export function timeTicks(fromMs: number, toMs: number): readonly number[] {
  const minInterval = (toMs - fromMs) / 60_000 / MAX_TICKS;
  const interval =
    TICK_INTERVALS_MINUTES.find((each) => each >= minInterval) ?? Math.ceil(minInterval / 1_440) * 1_440;
  const ticks = new Set<number>();
  // Counting wall-clock minutes from midnight keeps the ticks round when daylight saving time changes.
  for (let minutes = 0; ; minutes += interval) {
    const timeMs = new Date(fromMs).setHours(0, minutes, 0, 0);
    if (!(timeMs <= toMs)) return [...ticks];
    if (timeMs >= fromMs) ticks.add(timeMs);
  }
}
