import { type LoadSeriesView, periodsOf, showsBalancing } from '../../presentation/charts/load-chart.ts';
import type { ClusterView } from '../../presentation/cluster-view.ts';
import { shortTime, useNow } from '../components/times.tsx';
import { LoadPlot, type MigrationMark } from './load-plot.tsx';

interface LoadHistoryProps {
  readonly series: LoadSeriesView;
  readonly history: ClusterView['history'];
  /** Whether a node is in maintenance. The newest samples then leave it out, and cannot be compared with earlier ones. */
  readonly isMaintaining: boolean;
}

/** Shows the highest, mean and lowest node load over time, with the migrations on the same axis. */
export function LoadHistory({ series, history, isMaintaining }: LoadHistoryProps) {
  const nowMs = useNow();
  const { samples, unlisted } = series;
  const [first, last] = [samples[0], samples.at(-1)];
  if (!first || !last || first === last) {
    return (
      <p class="chart-note">
        <b>Load over time.</b>{' '}
        {first
          ? 'The load chart appears after the next evaluation.'
          : 'No load is recorded yet. That needs an up-to-date operator and CRDs.'}
      </p>
    );
  }
  // Extend the axis to the last sample if the cluster's clock is ahead of the browser's.
  const toMs = Math.max(nowMs, last.timeMs);
  const marks: readonly MigrationMark[] = [
    ...unlisted.map((group) => ({
      ...group,
      isFailed: false,
      label: `${group.count} no longer in the history`,
    })),
    ...(history?.entries ?? []).map(({ id, endTime, outcome, name, source, target }) => ({
      timeMs: Math.min(toMs, series.endTimesMs[id] ?? Date.parse(endTime)),
      count: 1,
      isFailed: outcome !== 'Succeeded',
      label: `${shortTime(endTime)} ${name}: ${source} → ${target}, ${outcome}`,
    })),
  ].filter(({ timeMs }) => timeMs > first.timeMs);
  const periods = periodsOf(series, nowMs);
  const plot = { samples, periods, marks, fromMs: first.timeMs, toMs, isComparable: !isMaintaining };
  const legend = [
    ['line highest', 'busiest node', true],
    ['line mean', 'mean', true],
    ['line lowest', 'idlest node', true],
    ['migrated', 'migrations', marks.some(({ isFailed }) => !isFailed)],
    ['migrated unsuccessful', 'unsuccessful migrations', marks.some(({ isFailed }) => isFailed)],
    ['line partial', 'some nodes unreadable', periods.some(({ kind }) => kind === 'Partial')],
    ['gap', 'not measured', periods.some(({ kind }) => kind === 'Gap')],
  ] as const;
  return (
    <section aria-labelledby="load-history">
      <h2 id="load-history">
        {showsBalancing(samples) && !isMaintaining ? 'Did balancing help?' : 'Load over time'}{' '}
        <small>The closer the lines, the more even the load.</small>
      </h2>
      <div class="chart-card">
        <div class="figures">
          <LoadPlot resource="memory" title="Memory" {...plot} />
          <LoadPlot resource="cpu" title="CPU" {...plot} />
        </div>
        <ul class="legend" aria-label="Legend of the load over time">
          {legend
            .filter(([, , isUsed]) => isUsed)
            .map(([style, label]) => (
              <li key={style}>
                <i class={style} /> {label}
              </li>
            ))}
        </ul>
      </div>
    </section>
  );
}
