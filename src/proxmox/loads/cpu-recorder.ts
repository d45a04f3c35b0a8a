import { averageLoads, type LoadKey, type LoadSample } from '../../balancing/load/load-history.ts';
import {
  type CpuHistory,
  type CpuSeries,
  DAY_INTERVALS,
  INTERVAL_MS,
} from '../../balancing/model/cpu-history.ts';
import { sumBy } from '../../lib/collections.ts';
import { type OpenAccount, type Reservation, reserveMemory } from '../responses/memory-budget.ts';

/** The average CPU use in the period that ends at `time`, which is Proxmox time in milliseconds. */
export interface CpuReading {
  readonly time: number;
  readonly periodMs: number;
  readonly busyCpus: number;
}

interface StoredSeries {
  readonly values: CpuSeries;
  readonly reservation: Reservation;
}

export type CpuRecorder = ReturnType<typeof createCpuRecorder>;

/** Keeps a day of CPU use for each guest and node of one cluster. */
export function createCpuRecorder(openAccount?: OpenAccount) {
  const stored = new Map<LoadKey, StoredSeries>();
  /**
   * The number of the newest five-minute interval, counted from the Unix epoch. Every series stores this
   * interval at index 0.
   */
  let newest = 0;

  /** Gets or creates the series of a guest or node. Returns undefined if the memory budget is exhausted. */
  function seriesOf(loadKey: LoadKey): CpuSeries | undefined {
    const known = stored.get(loadKey);
    if (known) return known.values;
    const reservation = reserveMemory(openAccount, DAY_INTERVALS * Float32Array.BYTES_PER_ELEMENT);
    if (!reservation) return undefined;
    const values = new Float32Array(DAY_INTERVALS).fill(Number.NaN);
    stored.set(loadKey, { values, reservation });
    return values;
  }

  /**
   * Makes `interval` the newest one in all series. This drops the oldest values, or the newest values if the
   * clock was set back.
   */
  function shiftToInterval(interval: number): void {
    if (interval === newest) return;
    for (const [loadKey, { values, reservation }] of stored) {
      shift(values, interval - newest);
      if (!values.every(Number.isNaN)) continue;
      reservation.close();
      stored.delete(loadKey);
    }
    newest = interval;
  }

  return {
    /**
     * Records samples, which must be sorted oldest first. Skips a sample if its interval is already complete.
     */
    record(samples: readonly LoadSample[]): void {
      const first = Math.min(newest, intervalOf(samples.at(-1)?.time ?? 0));
      for (const [interval, group] of Map.groupBy(samples, ({ time }) => intervalOf(time))) {
        if (interval < first) continue;
        shiftToInterval(interval);
        for (const [loadKey, { busyCpus }] of averageLoads(group)) {
          const series = seriesOf(loadKey);
          if (series) series[0] = busyCpus;
        }
      }
    },
    /**
     * Adds a guest's history from Proxmox. A reading that spans several intervals is used only for the
     * intervals that have no value yet.
     */
    restore(vmid: number, readings: readonly CpuReading[]): void {
      const series = seriesOf(vmid);
      if (!series) return;
      for (const [last, group] of Map.groupBy(readings, ({ time }) => intervalOf(time))) {
        const busyCpus = sumBy(group, (reading) => reading.busyCpus) / group.length;
        const count = Math.ceil((group[0]?.periodMs ?? 0) / INTERVAL_MS);
        const end = Math.min(DAY_INTERVALS, newest - last + count);
        for (let age = Math.max(0, newest - last); age < end; age += 1) {
          if (count === 1 || Number.isNaN(series[age])) series[age] = busyCpus;
        }
      }
    },
    /**
     * Returns a copy of every series. Index 0 of each copy is the average of the five minutes before `now`.
     */
    series(samples: readonly LoadSample[], now: number): CpuHistory['series'] {
      const recent = averageLoads(samples.filter(({ time }) => time > now - INTERVAL_MS));
      const elapsed = intervalOf(now - INTERVAL_MS / 2) - newest;
      const copies = new Float32Array(stored.size * DAY_INTERVALS);
      return new Map(
        [...stored].map(([loadKey, { values }], position) => {
          const copy = copies.subarray(position * DAY_INTERVALS, (position + 1) * DAY_INTERVALS);
          copy.set(values);
          shift(copy, elapsed);
          copy[0] = recent.get(loadKey)?.busyCpus ?? Number.NaN;
          return [loadKey, copy];
        }),
      );
    },
  };
}

/** Makes the values of a series older by this many intervals, or newer if the number is negative. */
function shift(series: CpuSeries, intervals: number): void {
  if (intervals > 0) series.copyWithin(intervals, 0).fill(Number.NaN, 0, intervals);
  if (intervals < 0) series.copyWithin(0, -intervals).fill(Number.NaN, intervals);
}

function intervalOf(time: number): number {
  return Math.ceil(time / INTERVAL_MS);
}
