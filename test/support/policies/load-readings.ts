import { appendLoadSample, type LoadReading } from '../../../src/policy/status/load-series.ts';

export const START_MS = Date.parse('2026-01-01T00:00:00Z');

/**
 * An evaluation of nodes with these memory loads, in percent. CPU loads are half as high. Undefined is
 * unreadable.
 */
export function loadReading(
  minute: number,
  loads: readonly (number | undefined)[],
  changes: Partial<LoadReading> = {},
): LoadReading {
  const nodes = loads.map((load, index): LoadReading['nodes'][number] => ({
    name: `pve${index + 1}`,
    role: load === undefined ? 'Unknown' : 'Neutral',
    memoryUsedShare: load && load / 100,
    cpuUsedShare: load && load / 200,
  }));
  return {
    timeMs: START_MS + minute * 60_000,
    nodes,
    drainNodes: [],
    intervalMs: 300_000,
    migrated: 0,
    ...changes,
  };
}

export function loadSeriesOf(readings: readonly LoadReading[]): readonly string[] {
  return readings.reduce(appendLoadSample, []);
}
