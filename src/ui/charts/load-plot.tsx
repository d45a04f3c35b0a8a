import { useState } from 'preact/hooks';
import { minBy, sumBy } from '../../lib/collections.ts';
import { abbreviateList, countOf } from '../../lib/text/listing.ts';
import {
  type Period,
  type SeriesSample,
  samplesToCompare,
  timeTicks,
} from '../../presentation/charts/load-chart.ts';
import { shortTime } from '../components/times.tsx';
import { percent, ValueAxis } from './parts.tsx';

/** One or more migrations that ended at one time. */
export interface MigrationMark {
  readonly timeMs: number;
  readonly count: number;
  readonly isFailed: boolean;
  readonly label: string;
}

interface LoadPlotProps {
  readonly resource: 'memory' | 'cpu';
  readonly title: string;
  readonly samples: readonly SeriesSample[];
  readonly periods: readonly Period[];
  readonly marks: readonly MigrationMark[];
  readonly fromMs: number;
  readonly toMs: number;
  /** Whether the caption may compare the newest sample with an earlier one. */
  readonly isComparable: boolean;
}

const LINES = ['lowest', 'mean', 'highest'] as const;

/** Draws one resource's load over time. Pointing at the chart shows the nearest sample's values. */
export function LoadPlot({
  resource,
  title,
  samples,
  periods,
  marks,
  fromMs,
  toMs,
  isComparable,
}: LoadPlotProps) {
  const [pointerMs, setPointerMs] = useState<number>();
  const x = (timeMs: number) => (timeMs - fromMs) / (toMs - fromMs);
  // Memory and CPU share one scale, because they are read side by side.
  const end =
    Math.ceil(Math.max(1, ...samples.map(({ cpu, memory }) => Math.max(cpu.highest, memory.highest))) / 20) *
    20;
  const points = (some: readonly SeriesSample[], line: (typeof LINES)[number]) =>
    some.map((sample) => `${x(sample.timeMs) * 1_000},${end - sample[resource][line]}`).join(' ');
  // Omit ticks near the right edge, where they would overlap the "now" label.
  const ticks = timeTicks(fromMs, toMs).filter((timeMs) => x(timeMs) < 0.87);
  const summary = isComparable ? describeChange(samples, resource) : 'A node in maintenance is left out.';
  const hovered = pointerMs === undefined ? undefined : sampleAt(periods, pointerMs);
  return (
    <figure class="load-plot">
      <figcaption>
        <b>{title}</b> {pointerMs === undefined ? summary : describeSample(hovered, resource)}
      </figcaption>
      <svg
        class="plot"
        role="img"
        aria-label={`${title} over time. ${summary}`}
        onPointerLeave={() => setPointerMs(undefined)}
        onPointerMove={({ clientX, currentTarget }) => {
          const { left, width } = currentTarget.getBoundingClientRect();
          setPointerMs(fromMs + Math.max(0, (clientX - left) / width) * (toMs - fromMs));
        }}
      >
        <ValueAxis end={end} format={(load) => `${load}%`} />
        <svg viewBox={`0 0 1000 ${end}`} preserveAspectRatio="none" aria-hidden="true">
          {periods.map(({ kind, samples: run, ...span }) =>
            kind === 'Gap' ? (
              <rect
                key={kind + span.fromMs}
                class="gap"
                x={percent(x(span.fromMs))}
                width={percent(x(span.toMs) - x(span.fromMs))}
                height="100%"
              />
            ) : (
              <g key={kind + span.fromMs} class={kind === 'Partial' ? 'partial' : undefined}>
                <polygon points={`${points(run, 'highest')} ${points(run.toReversed(), 'lowest')}`} />
                {LINES.map((line) => (
                  <polyline
                    key={line}
                    class={line}
                    points={points(run, line)}
                    stroke-width={span.fromMs === span.toMs ? 4 : 1.75}
                  />
                ))}
              </g>
            ),
          )}
        </svg>
        {hovered && (
          <line class="cursor" x1={percent(x(hovered.timeMs))} x2={percent(x(hovered.timeMs))} y2="100%" />
        )}
        <Migrations marks={marks} x={x} />
        {(ticks.length > 0 ? ticks : [fromMs]).map((timeMs) => (
          <text key={timeMs} x={percent(x(timeMs))} y="100%" dy="24" text-anchor="middle">
            {shortTime(timeMs)}
          </text>
        ))}
        <text x="100%" y="100%" dy="24" text-anchor="end">
          now
        </text>
      </svg>
    </figure>
  );
}

/**
 * The minimum distance between migration markers, as a fraction of the time axis. Markers that are closer
 * together are merged into one badge.
 */
const MIN_MARK_DISTANCE = 0.05;

function Migrations({ marks, x }: Pick<LoadPlotProps, 'marks'> & { readonly x: (timeMs: number) => number }) {
  const groups: { readonly at: number; readonly isFailed: boolean; readonly members: MigrationMark[] }[] = [];
  for (const mark of marks.toSorted((a, b) => a.timeMs - b.timeMs)) {
    const group = groups.findLast(({ isFailed }) => isFailed === mark.isFailed);
    if (group && x(mark.timeMs) - group.at < MIN_MARK_DISTANCE) group.members.push(mark);
    else groups.push({ at: x(mark.timeMs), isFailed: mark.isFailed, members: [mark] });
  }
  return (
    <>
      {groups.map(({ at, isFailed, members }) => (
        <svg
          key={`${members[0]?.timeMs} ${isFailed}`}
          class={isFailed ? 'migrated unsuccessful' : 'migrated'}
          x={percent(at)}
          y="100%"
        >
          <title>
            {abbreviateList(
              members.map(({ label }) => label),
              10,
              '\n',
            )}
          </title>
          <line y2="-100%" />
          <svg y={isFailed ? '-100%' : 0} aria-hidden="true">
            <rect x="-10" y="-8" width="20" height="16" rx={isFailed ? 1 : 8} />
            <text y="4" text-anchor="middle">
              {sumBy(members, ({ count }) => count)}
            </text>
          </svg>
        </svg>
      ))}
    </>
  );
}

/** Returns the sample nearest to a time, or undefined if the time is in a gap. */
function sampleAt(periods: readonly Period[], timeMs: number): SeriesSample | undefined {
  const { samples = [] } = periods.findLast(({ fromMs }) => fromMs <= timeMs) ?? {};
  return minBy(samples, (sample) => Math.abs(sample.timeMs - timeMs));
}

function describeSample(sample: SeriesSample | undefined, resource: LoadPlotProps['resource']): string {
  if (sample === undefined) return 'Not measured at this time.';
  const { highest, mean, lowest } = sample[resource];
  const caveat = sample.isPartial ? ' (incomplete)' : '';
  return `${shortTime(sample.timeMs)}: busiest ${highest}%, mean ${mean}%, idlest ${lowest}%${caveat}`;
}

function describeChange(samples: readonly SeriesSample[], resource: LoadPlotProps['resource']): string {
  const pair = samplesToCompare(samples);
  if (pair === undefined) return 'Too few complete measurements to compare.';
  const [before, after] = pair;
  const spread = ({ [resource]: { highest, lowest } }: SeriesSample) => highest - lowest;
  const end = after === samples.at(-1) ? 'the last evaluation' : shortTime(after.timeMs);
  return `Nodes were ${countOf(spread(before), 'point')} apart at ${shortTime(before.timeMs)}, and ${spread(after)} at ${end}.`;
}
