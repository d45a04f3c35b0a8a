import { sum } from '../../lib/collections.ts';
export function mean(values: readonly number[]): number {
  if (values.length === 0) return 0;
  return sum(values) / values.length;
}

/**
 * Returns the sample standard deviation (divided by n − 1) of integers, or 0 for fewer than two values. The
 * result is correctly rounded, like Python's `statistics.stdev`. Otherwise an imbalance exactly at the
 * tolerance could be classified differently than in pve-cslb.
 */
export function sampleDeviation(values: readonly number[]): number {
  if (values.length < 2) return 0;
  const count = BigInt(values.length);
  let total = 0n;
  let squares = 0n;
  for (const value of values) {
    const whole = BigInt(value);
    total += whole;
    squares += whole * whole;
  }
  return squareRootOfFraction(count * squares - total * total, count * (count - 1n));
}

// The precision of the square root. A double has 53 bits, and the extra bits decide the rounding.
const FRACTION_BITS = 128n;

/** Returns the double nearest to √(numerator / denominator). */
function squareRootOfFraction(numerator: bigint, denominator: bigint): number {
  const scaled = (numerator << (2n * FRACTION_BITS)) / denominator;
  const root = integerSquareRoot(scaled);
  // A truncated root could look exactly halfway between two doubles. Setting its last bit makes it round up.
  const isExact = root * root * denominator === numerator << (2n * FRACTION_BITS);
  return Number(isExact ? root : root | 1n) / 2 ** Number(FRACTION_BITS);
}

function integerSquareRoot(value: bigint): bigint {
  if (value < 2n) return value;
  // Newton's method: start with an estimate above the root, and stop when the estimate no longer decreases.
  let root = 1n << BigInt(Math.ceil(value.toString(2).length / 2));
  for (;;) {
    const next = (root + value / root) >> 1n;
    if (next >= root) return root;
    root = next;
  }
}
