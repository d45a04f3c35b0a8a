export const GIB = 2 ** 30;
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

/** Matches a Kubernetes quantity that can be a size. The groups are its number, its unit and its exponent. */
export const QUANTITY = /^\+?(\d+(?:\.\d*)?|\.\d+)(?:([KMGTPE]i|[mkMGTPE])|[eE]([+-]?\d{1,2}))?$/;

const EXPONENTS: Readonly<Record<string, number>> = { m: -3, k: 3, M: 6, G: 9, T: 12, P: 15, E: 18 };

/** Parses a Kubernetes quantity such as `1.5Gi`, `16G` or `4096`. Undefined for any other text. */
export function parseQuantity(text: string): number | undefined {
  const [, amount, unit = '', exponent = 0] = QUANTITY.exec(text) ?? [];
  if (amount === undefined) return undefined;
  const binaryPower = [...UNITS, 'Ei'].indexOf(unit) + 1;
  return Number(`${amount}e${EXPONENTS[unit] ?? exponent}`) * 1024 ** binaryPower;
}

/** Parses a Kubernetes quantity into whole bytes. Undefined for any other text. */
export function parseBytes(quantity: string): number | undefined {
  const bytes = parseQuantity(quantity);
  return bytes === undefined ? undefined : Math.round(bytes);
}
