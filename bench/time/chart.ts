import { HOUR_STEPS } from './load-profile.ts';

export interface ChartLine {
  readonly name: string;
  readonly color: string;
  /** The largest spread at each step, as a fraction. */
  readonly spreads: readonly number[];
}

const SIZE = { width: 860, height: 300 } as const;
const PLOT = { left: 44, top: 36, right: 12, bottom: 26 } as const;
const DAY_HOURS = 24;

/**
 * Draws spreads over time, the mean of each hour, with the tolerance as a dashed line. Readable on light and
 * dark pages.
 */
export function spreadChart(title: string, lines: readonly ChartLine[], tolerance: number): string {
  const hourly = lines.map((line) => ({ ...line, values: hourlyMeans(line.spreads) }));
  const hours = Math.max(...hourly.map(({ values }) => values.length));
  const most = Math.ceil(10 * Math.max(tolerance, ...hourly.flatMap(({ values }) => values))) / 10;
  const x = (hour: number) => PLOT.left + (hour / hours) * (SIZE.width - PLOT.left - PLOT.right);
  const y = (share: number) =>
    SIZE.height - PLOT.bottom - (share / most) * (SIZE.height - PLOT.top - PLOT.bottom);
  const points = (values: readonly number[]) =>
    values.map((value, hour) => `${x(hour + 0.5).toFixed(1)},${y(value).toFixed(1)}`).join(' ');
  const levels = Array.from({ length: Math.round(most * 10) + 1 }, (_, level) => level / 10);
  const days = Array.from({ length: Math.floor(hours / DAY_HOURS) }, (_, day) => day);
  return `${[
    `<svg xmlns="http://www.w3.org/2000/svg" width="${SIZE.width}" height="${SIZE.height}" viewBox="0 0 ${SIZE.width} ${SIZE.height}" role="img" font-family="sans-serif" font-size="12">`,
    `<title>${title}</title>`,
    `<rect width="${SIZE.width}" height="${SIZE.height}" rx="8" fill="#161b22"/>`,
    ...levels.flatMap((level) => [
      `<line x1="${PLOT.left}" x2="${SIZE.width - PLOT.right}" y1="${y(level).toFixed(1)}" y2="${y(level).toFixed(1)}" stroke="#30363d"/>`,
      `<text x="${PLOT.left - 6}" y="${(y(level) + 4).toFixed(1)}" fill="#9198a1" text-anchor="end">${Math.round(100 * level)} %</text>`,
    ]),
    ...days.map(
      (day) =>
        `<text x="${x((day + 0.5) * DAY_HOURS).toFixed(1)}" y="${SIZE.height - 8}" fill="#9198a1" text-anchor="middle">day ${day + 1}</text>`,
    ),
    `<line x1="${PLOT.left}" x2="${SIZE.width - PLOT.right}" y1="${y(tolerance).toFixed(1)}" y2="${y(tolerance).toFixed(1)}" stroke="#e6edf3" stroke-dasharray="6 4"/>`,
    ...hourly.flatMap(({ name, color, values }, index) => [
      `<polyline points="${points(values)}" fill="none" stroke="${color}" stroke-width="1.8"/>`,
      `<text x="${PLOT.left + 8 + index * 110}" y="22" fill="${color}">${name}</text>`,
    ]),
    `<text x="${PLOT.left + 8 + hourly.length * 110}" y="22" fill="#e6edf3">- - tolerance</text>`,
    '</svg>',
  ].join('\n')}\n`;
}

function hourlyMeans(spreads: readonly number[]): readonly number[] {
  return Array.from({ length: Math.floor(spreads.length / HOUR_STEPS) }, (_, hour) => {
    const own = spreads.slice(hour * HOUR_STEPS, (hour + 1) * HOUR_STEPS);
    return own.reduce((sum, spread) => sum + spread, 0) / own.length;
  });
}
