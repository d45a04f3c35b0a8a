import { type CpuHistory, type CpuSeries, DAY_INTERVALS, INTERVAL_MS } from '../../balancing/cpu-history.ts';
import { averageLoads, type LoadParty, type LoadSample } from '../../balancing/load-history.ts';
import { type OpenAccount, type Reservation, reserveMemory } from '../answers/answer-memory.ts';

/** The average CPU use in the period that ends at `time`, which is Proxmox time in milliseconds. */
export interface CpuReading {
  readonly time: number;
  readonly periodMs: number;
  readonly busyCpus: number;
}

interface KeptSeries {
  readonly values: CpuSeries;
  readonly reservation: Reservation;
}

export type CpuRecorder = ReturnType<typeof createCpuRecorder>;

/** Keeps a day of CPU use for each guest and node of one cluster. */
export function createCpuRecorder(openAccount?: OpenAccount) {
  const kept = new Map<LoadParty, KeptSeries>();
  /** The interval at index 0 of every series, counted from the epoch. */
  let newest = 0;

  /** Returns undefined if the tenant has no memory left for another series. */
  function seriesOf(party: LoadParty): CpuSeries | undefined {
    const known = kept.get(party);
    if (known) return known.values;
    const reservation = reserveMemory(openAccount, DAY_INTERVALS * Float32Array.BYTES_PER_ELEMENT);
    if (!reservation) return undefined;
    const values = new Float32Array(DAY_INTERVALS).fill(Number.NaN);
    kept.set(party, { values, reservation });
    return values;
  }

  /** Shifts all series. This drops the oldest values, or the future ones after the clock was set back. */
  function moveTo(interval: number): void {
    if (interval === newest) return;
    for (const [party, { values, reservation }] of kept) {
      shift(values, interval - newest);
      if (!values.every(Number.isNaN)) continue;
      reservation.close();
      kept.delete(party);
    }
    newest = interval;
  }

  return {
    /**
     * Records the samples of the intervals that are not complete yet. The samples are sorted oldest first.
     */
    record(samples: readonly LoadSample[]): void {
      const first = Math.min(newest, intervalOf(samples.at(-1)?.time ?? 0));
      for (const [interval, group] of Map.groupBy(samples, ({ time }) => intervalOf(time))) {
        if (interval < first) continue;
        moveTo(interval);
        for (const [party, { busyCpus }] of averageLoads(group)) {
          const series = seriesOf(party);
          if (series) series[0] = busyCpus;
        }
      }
    },
    /** Adds a guest's history from Proxmox. Readings that are coarser than an interval only fill gaps. */
    restore(vmid: number, readings: readonly CpuReading[]): void {
      const series = seriesOf(vmid);
      if (!series) return;
      for (const [last, group] of Map.groupBy(readings, ({ time }) => intervalOf(time))) {
        const busyCpus = group.reduce((sum, reading) => sum + reading.busyCpus, 0) / group.length;
        const count = Math.ceil((group[0]?.periodMs ?? 0) / INTERVAL_MS);
        const end = Math.min(DAY_INTERVALS, newest - last + count);
        for (let age = Math.max(0, newest - last); age < end; age += 1) {
          if (count === 1 || Number.isNaN(series[age])) series[age] = busyCpus;
        }
      }
    },
    /** Returns a copy of the series. Their first value is the average of the five minutes before `now`. */
    series(samples: readonly LoadSample[], now: number): CpuHistory['series'] {
      const recent = averageLoads(samples.filter(({ time }) => time > now - INTERVAL_MS));
      const elapsed = intervalOf(now - INTERVAL_MS / 2) - newest;
      const copies = new Float32Array(kept.size * DAY_INTERVALS);
      return new Map(
        [...kept].map(([party, { values }], position) => {
          const copy = copies.subarray(position * DAY_INTERVALS, (position + 1) * DAY_INTERVALS);
          copy.set(values);
          shift(copy, elapsed);
          copy[0] = recent.get(party)?.busyCpus ?? Number.NaN;
          return [party, copy];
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
