/** Formats epoch milliseconds as RFC 3339 with whole seconds, as Kubernetes does. */
export function formatTime(milliseconds: number): string {
  return `${new Date(milliseconds).toISOString().slice(0, 19)}Z`;
}

/** Like `formatTime`, but rounds up, so that an interval measured from this timestamp never ends early. */
export function formatTimeAfter(milliseconds: number): string {
  return formatTime(Math.ceil(milliseconds / 1_000) * 1_000);
}

/** Formats epoch milliseconds as RFC 3339 with exactly six decimals, as Kubernetes requires in Events and Leases. */
export function formatMicroTime(milliseconds: number): string {
  return new Date(milliseconds).toISOString().replace('Z', '000Z');
}
