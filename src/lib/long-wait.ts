/**
 * A wait that has lasted this long is polled less often, so that no wait costs three nodes more than 1,200 requests in
 * its second hour (docs/development/decisions/waiting-cost.md).
 */
const LONG_WAIT_MS = 45 * 60_000;

/** The time between two polls of a long wait, by what is awaited. It follows from the requests of one poll. */
export const LONG_POLL_MS = {
  unreadableGuest: 60_000,
  /** Each migration in flight adds this much, because it takes three to ten requests. */
  migration: 75_000,
  failingWork: 180_000,
  /** A Bulk Shutdown, or a migration that no status lists. */
  foreignTask: 300_000,
} as const;

/** Returns by how much a wait exceeds `LONG_WAIT_MS`, or 0 if it does not. */
export function overlongMs(waitedMs: number): number {
  return Math.max(0, waitedMs - LONG_WAIT_MS);
}

export function isLongWait(waitedMs: number): boolean {
  return waitedMs > LONG_WAIT_MS;
}
