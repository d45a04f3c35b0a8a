const MAX_NUMBER_LENGTH = 16;

/** Formats a fraction as a percentage with one decimal: `23.4%` for 0.234. */
export function formatPercent(fraction: number | undefined, unknown = 'unknown'): string {
  return fraction === undefined ? unknown : `${oneDecimal(fraction * 100)}%`;
}

/**
 * Formats a number with one decimal. Huge values use exponent notation, so that they fit the length limits of
 * CRD status fields. Such values can occur if a node has no free memory.
 */
export function oneDecimal(number: number): string {
  const text = number.toFixed(1);
  return text.length < MAX_NUMBER_LENGTH ? text : number.toExponential(1);
}
