/** Converts a fraction of a chart's width or height to a length that stays inside the chart. */
export function percent(fraction: number): string {
  return `${Math.min(1, Math.max(0, fraction)) * 100}%`;
}

interface ValueAxisProps {
  readonly end: number;
  readonly format: (value: number) => string;
}

/** Draws horizontal grid lines from 0 to `end`, with labels to the left of the chart. */
export function ValueAxis({ end, format }: ValueAxisProps) {
  return (
    <>
      {[0, 0.25, 0.5, 0.75, 1].map((fraction) => (
        <g key={fraction}>
          <line class="axis" x2="100%" y1={percent(1 - fraction)} y2={percent(1 - fraction)} />
          <text x="-8" y={percent(1 - fraction)} dy="4" text-anchor="end">
            {format(fraction * end)}
          </text>
        </g>
      ))}
    </>
  );
}

/** A dot for a load, a diamond for an outlier, and a ring for a forecast, so that no chart relies on colour. */
const MARKS = {
  now: () => <circle fill="var(--now)" r="5.5" />,
  out: () => <path fill="var(--out)" d="M0-7 7 0 0 7-7 0Z" />,
  after: () => <circle fill="var(--card)" stroke="var(--after)" stroke-width="2" r="4.5" />,
};

interface MarkProps {
  readonly kind: keyof typeof MARKS;
  readonly x?: string;
  readonly y?: string;
  readonly size?: number;
}

/** Draws a data point, by default in the middle of the surrounding `svg`. */
export function Mark({ kind, x = '50%', y = '50%', size = 1 }: MarkProps) {
  return (
    <svg x={x} y={y} aria-hidden="true">
      <g transform={`scale(${size})`}>{MARKS[kind]()}</g>
    </svg>
  );
}
