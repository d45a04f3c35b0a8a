export const HOUR_MS = 3_600_000;
export const DAY_MS = 86_400_000;

const UNIT_MS = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000 } as const;
const DURATION = /^(?:\d+(?:\.\d+)?(?:ms|s|m|h))+$/;
// The sticky flag keeps the search from restarting at each digit, which is slow for a long number.
const COMPONENT = /([\d.]+)(ms|s|m|h)/gy;

/**
 * Parses a Go-style duration such as `90s`, `1h30m` or `1.5h` into milliseconds. Undefined for any other
 * text.
 */
export function parseDuration(text: string): number | undefined {
  if (text === '0') return 0;
  if (!DURATION.test(text)) return undefined;
  return [...text.matchAll(COMPONENT)].reduce(
    (total, [, number, unit]) => total + Number(number) * UNIT_MS[unit as keyof typeof UNIT_MS],
    0,
  );
}

/** Rounds to whole seconds and formats a Go-style duration: `1h30m`, `45s`, `0s`. */
export function formatDuration(milliseconds: number): string {
  const seconds = Math.max(0, Math.round(milliseconds / 1_000));
  const parts = [Math.floor(seconds / 3_600), Math.floor(seconds / 60) % 60, seconds % 60];
  return parts.map((part, index) => (part > 0 ? `${part}${'hms'[index]}` : '')).join('') || '0s';
}
