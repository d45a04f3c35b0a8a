const MAX_NUMBER_LENGTH = 16;

/** Formats a fraction as a percentage with one decimal: `23.4%` for 0.234. */
export function formatPercent(fraction: number | undefined, unknown = 'unknown'): string {
  return fraction === undefined ? unknown : `${oneDecimal(fraction * 100)}%`;
}

/**
 * Formats a number with one decimal. Huge values, which a node without free memory can produce, use exponent
 * notation to stay within the length limits of the status.
 */
export function oneDecimal(number: number): string {
  const text = number.toFixed(1);
  return text.length < MAX_NUMBER_LENGTH ? text : number.toExponential(1);
}
