/** The CPU history has one value for each interval of this length. */
export const INTERVAL_MS = 300_000;
export const HOUR_INTERVALS = 3_600_000 / INTERVAL_MS;
export const DAY_INTERVALS = 24 * HOUR_INTERVALS;

/**
 * How many intervals a CPU imbalance must last before guests migrate. Waiting 40 minutes leaves enough time
 * to resolve the imbalance within an hour.
 */
export const LASTING_INTERVALS = 8;

/** The average number of busy CPUs in each interval, newest first. NaN stands for an unknown interval. */
export type CpuSeries = Float32Array;

/** The CPU use of the last day, by which Optimize distinguishes bursts from lasting load. */
export interface CpuHistory {
  /** The CPU series of each guest, keyed by VMID, and of each node without its guests, keyed by node name. */
  readonly series: ReadonlyMap<number | string, CpuSeries>;
  /** The guests whose history has not been read from Proxmox yet, so that their bursts are unknown. */
  readonly unread: ReadonlySet<number>;
}

/** Returns the length of the series in intervals, up to and including its oldest known value. */
export function knownIntervals(series: CpuSeries): number {
  return series.findLastIndex((value) => !Number.isNaN(value)) + 1;
}

/**
 * For how many intervals a value is evidence of the load that follows it. This covers the longest
 * `probeInterval` of an hour, with a margin.
 */
const MAX_SAMPLE_AGE_INTERVALS = HOUR_INTERVALS + 3;

/** Whether the series has a value in the interval of this age, or shortly before it. */
export function isKnownAt(series: CpuSeries, age: number): boolean {
  return series.subarray(age, age + MAX_SAMPLE_AGE_INTERVALS).some((value) => !Number.isNaN(value));
}

/**
 * Adds `series * factor` to `sum`. An unknown interval takes the last known value before it, or `initial` if
 * there is no earlier value.
 */
export function addSeries(sum: Float64Array, series: CpuSeries, factor: number, initial: number): void {
  let value = series.subarray(sum.length).find((each) => !Number.isNaN(each)) ?? initial;
  for (let age = sum.length - 1; age >= 0; age -= 1) {
    const known = series[age] ?? Number.NaN;
    if (!Number.isNaN(known)) value = known;
    sum[age] = (sum[age] ?? 0) + factor * value;
  }
}

export interface SeriesSummary {
  /** The mean of the known values, or undefined if there are none. */
  readonly mean: number | undefined;
  /**
   * The size of the largest burst in CPUs: a rise with a matching fall. A permanent change is not a burst.
   */
  readonly burst: number;
  /**
   * The sustained recent rise, in CPUs: the minimum of the last `LASTING_INTERVALS` minus the minimum of the
   * whole series.
   */
  readonly surge: number;
}

export function summarizeSeries(series: CpuSeries): SeriesSummary {
  let lowest = Number.POSITIVE_INFINITY;
  let highest = Number.NEGATIVE_INFINITY;
  let lowestRecent = Number.POSITIVE_INFINITY;
  let rise = 0;
  let fall = 0;
  let sum = 0;
  let count = 0;
  for (let age = series.length - 1; age >= 0; age -= 1) {
    const value = series[age] ?? Number.NaN;
    if (Number.isNaN(value)) continue;
    if (value < lowest) lowest = value;
    if (age < LASTING_INTERVALS && value < lowestRecent) lowestRecent = value;
    if (value > highest) highest = value;
    if (value - lowest > rise) rise = value - lowest;
    if (highest - value > fall) fall = highest - value;
    sum += value;
    count += 1;
  }
  return {
    mean: count === 0 ? undefined : sum / count,
    burst: Math.min(rise, fall),
    surge: Number.isFinite(lowestRecent) ? lowestRecent - lowest : 0,
  };
}
