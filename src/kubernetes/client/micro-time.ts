/** Formats a time as RFC 3339 with exactly six decimals, as Events and Leases require. */
export function microTime(milliseconds: number): string {
  return new Date(milliseconds).toISOString().replace('Z', '000Z');
}
