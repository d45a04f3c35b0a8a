interface MarkProps {
  readonly kind: 'now' | 'out' | 'after';
}

/** Draws a data point's marker as a standalone icon, for chart legends. */
export function Mark({ kind }: MarkProps) {
  return (
    <svg width="14" height="14" viewBox="-7 -7 14 14" aria-hidden="true">
      <MarkShape kind={kind} />
    </svg>
  );
}

/**
 * Draws a data point's marker: a dot for a load, a diamond for an outlier, and a ring for a forecast. The
 * shapes differ so that the chart does not rely on colour.
 */
export function MarkShape({ kind }: MarkProps) {
  if (kind === 'out') return <path fill="var(--out)" d="M0-7 7 0 0 7-7 0Z" />;
  if (kind === 'now') return <circle fill="var(--now)" r="5.5" />;
  return <circle fill="var(--card)" stroke="var(--after)" stroke-width="2" r="4.5" />;
}
