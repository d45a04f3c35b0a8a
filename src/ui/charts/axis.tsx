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
