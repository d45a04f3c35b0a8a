/** Returns `baseMs · 2^attempt`, capped at `capMs`. The first attempt is 0. */
export function exponentialBackoff(attempt: number, baseMs: number, capMs: number): number {
  return Math.min(capMs, baseMs * 2 ** Math.min(attempt, 52));
}

/** Varies `milliseconds` randomly by up to ±`fraction`. `random` returns a number in [0, 1). */
export function withJitter(milliseconds: number, fraction: number, random: () => number): number {
  return milliseconds * (1 + fraction * (2 * random() - 1));
}
