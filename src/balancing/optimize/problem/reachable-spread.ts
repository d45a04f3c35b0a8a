import type { ResourceLoad } from './resource-load.ts';
import { at } from './typed-arrays.ts';

/** The lowest and the highest usage of one resource that any plan could give a node. */
interface Bounds {
  readonly capacity: number;
  /** The usage after all movable guests have left. */
  readonly lowest: number;
  /** The current usage if the node accepts no guests, and otherwise Infinity. */
  readonly highest: number;
}

/**
 * How many of the largest units are treated as indivisible. A single large unit can make an even distribution
 * impossible.
 */
const INDIVISIBLE_UNITS = 3;
const BISECTIONS = 30;
/** How exact the bisections make a spread. */
const PRECISION = 1e-8;
/** The margin above the smallest spread. Perfect balance takes many migrations, and any load change undoes it. */
const SLACK = 0.005;

/**
 * Returns the lowest spread that is worth aiming for: slightly above a lower bound for any plan. Movable load is
 * treated as freely divisible, except for the largest units. The bound also accounts for immovable guests and
 * for nodes that accept no guests.
 * The other parameters are fields of `Problem`.
 */
export function reachableSpread(
  { capacity, used, size }: Pick<ResourceLoad, 'capacity' | 'used' | 'size'>,
  isCounted: readonly boolean[],
  mayReceive: readonly boolean[],
  origin: Int16Array,
): number {
  const movable = new Float64Array(capacity.length);
  size.forEach((amount, unit) => {
    const node = at(origin, unit);
    movable[node] = at(movable, node) + amount;
  });
  const bounds: Bounds[] = [];
  let total = 0;
  isCounted.forEach((counted, node) => {
    const [here, leaving] = [at(used, node), at(movable, node)];
    total += counted ? here : leaving;
    if (!counted) return;
    const highest = mayReceive[node] === true ? Number.POSITIVE_INFINITY : here;
    bounds.push({ capacity: capacity[node] ?? 1, lowest: Math.max(0, here - leaving), highest });
  });
  const largest = size.toSorted().slice(-INDIVISIBLE_UNITS);
  const divisible = spreadAt(bounds, total);
  return largest.reduce((known, amount) => spreadWith(bounds, total, amount, known), divisible) + SLACK;
}

/**
 * Returns the lowest spread if one indivisible unit of the given size is placed on the best node, but at least
 * the `known` lower bound. The search ends at the first node that reaches that bound, which is usually the first.
 */
function spreadWith(bounds: readonly Bounds[], total: number, amount: number, known: number): number {
  let best: number | undefined;
  for (const [node, { capacity, lowest, highest }] of bounds.entries()) {
    if (lowest + amount > highest) continue;
    const spread = spreadAt(bounds.with(node, { capacity, lowest: lowest + amount, highest }), total);
    if (spread <= known + PRECISION) return known;
    best = Math.min(best ?? spread, spread);
  }
  return best ?? known;
}

/**
 * Returns the node's usage at the utilisation `level`, clamped to the node's bounds. This runs in the
 * innermost loop, so it uses comparisons, which are faster than `Math.min`.
 */
function amountAt({ capacity, lowest, highest }: Bounds, level: number): number {
  const amount = level * capacity < lowest ? lowest : level * capacity;
  return amount > highest ? highest : amount;
}

/** Returns the spread after distributing `total` as evenly as the nodes' bounds allow. */
function spreadAt(bounds: readonly Bounds[], total: number): number {
  if (bounds.length < 2) return 0;
  let [low, high] = [0, Math.max(1, ...bounds.map(({ capacity, lowest }) => lowest / capacity)) + 1];
  for (let round = 0; round < BISECTIONS; round += 1) {
    const level = (low + high) / 2;
    let placed = 0;
    for (const each of bounds) placed += amountAt(each, level);
    if (placed < total) low = level;
    else high = level;
  }
  const fractions = bounds.map((each) => amountAt(each, high) / each.capacity);
  return Math.max(...fractions) - Math.min(...fractions);
}
