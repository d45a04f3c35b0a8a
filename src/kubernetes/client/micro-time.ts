/** RFC 3339 with exactly six decimals. The API server accepts no other form in Events and Leases. */
export function microTime(milliseconds: number): string {
  return new Date(milliseconds).toISOString().replace('Z', '000Z');
}
