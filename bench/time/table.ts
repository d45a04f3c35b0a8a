import type { Table } from '../planner/tables.ts';
import { countReturns, countRuns, hoursAbove, movedGiB, type Replay } from './replay.ts';
import type { ScenarioResult } from './results.ts';

/** Tabulates the means over all seeds, with the worst seed in brackets. */
export function timeTable(results: readonly ScenarioResult[]): Table {
  return {
    columns: [
      { title: 'LOAD' },
      { title: 'PLANNER' },
      ...['SEEDS', 'HOURS OUT', 'RUNS', 'MIGRATIONS', 'GIB', 'RETURNS'].map(
        (title) => ({ title, align: 'right' }) as const,
      ),
    ],
    rows: results.map(({ about, planner, tolerance, replays }) => {
      const figure = (value: (replay: Replay) => number, digits = 0) => {
        const values = replays.map(value);
        const mean = values.reduce((sum, each) => sum + each, 0) / values.length;
        const worst = Math.max(...values).toFixed(digits);
        return values.length === 1 ? worst : `${mean.toFixed(1)} (${worst})`;
      };
      return [
        about,
        planner,
        String(replays.length),
        figure((replay) => hoursAbove(tolerance, replay), 1),
        figure(countRuns),
        figure(({ moves }) => moves.length),
        figure(movedGiB),
        figure(countReturns),
      ];
    }),
  };
}
