const UNITS = ['Ki', 'Mi', 'Gi', 'Ti', 'Pi'] as const;

/** Formats bytes as a Kubernetes quantity, rounded to at most one decimal: `512Mi`, `1.5Gi`. */
export function formatBytes(bytes: number): string {
  if (!Number.isFinite(bytes) || bytes < 1024) return `${Math.max(0, Math.round(bytes) || 0)}`;
  const power = Math.min(UNITS.length, Math.floor(Math.log2(bytes) / 10));
  const value = Math.round((bytes / 1024 ** power) * 10) / 10;
  return `${value}${UNITS[power - 1]}`;
}

/** Rounds up to a multiple of `stepBytes`, and on to the next amount that `formatBytes` prints without rounding. */
export function roundUpBytes(bytes: number, stepBytes = 1): number {
  // A fraction of a byte is floating-point noise.
  const upTo = (value: number, step: number) => Math.ceil(Math.floor(value) / step) * step;
  const stepped = upTo(Math.max(1, bytes), stepBytes);
  return Math.round(upTo(stepped, 1024 ** Math.floor(Math.log2(stepped) / 10) / 10));
}

/**
 * Parses a binary quantity such as `64Gi`, `1.5Mi` or `4096` into whole bytes. Undefined for any other text.
 */
export function parseBytes(quantity: string): number | undefined {
  const match = /^(\d+(?:\.\d+)?)(Ki|Mi|Gi|Ti|Pi)?$/.exec(quantity);
  if (!match) return undefined;
  const units: readonly (string | undefined)[] = UNITS;
  const power = units.indexOf(match[2]) + 1;
  return Math.round(Number(match[1]) * 1024 ** power);
}
