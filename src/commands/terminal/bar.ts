const EIGHTHS = ['', '▏', '▎', '▍', '▌', '▋', '▊', '▉'] as const;

/**
 * Draws a bar that fills `fraction` (0 to 1) of `width` columns. The resolution is one eighth of a column.
 * The result is padded with spaces to `width`.
 */
export function bar(fraction: number, width: number): string {
  const eighths = Math.round(Math.min(1, Math.max(0, fraction)) * width * 8);
  const text = '█'.repeat(Math.floor(eighths / 8)) + (EIGHTHS[eighths % 8] ?? '');
  return text.padEnd(width);
}

/** Draws a bar with a marker at the fraction `mark`, unless the bar covers that position. */
export function markedBar(fraction: number, mark: number, width: number): string {
  const filled = bar(fraction, width);
  const place = Math.min(width - 1, Math.round(mark * width));
  return filled[place] === ' ' ? `${filled.slice(0, place)}╎${filled.slice(place + 1)}` : filled;
}
