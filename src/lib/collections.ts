export function sum(numbers: Iterable<number>): number {
  return sumBy(numbers, (number) => number);
}

export function sumBy<T>(items: Iterable<T>, amountOf: (item: T) => number): number {
  let total = 0;
  for (const item of items) total += amountOf(item);
  return total;
}

/** Returns the first of the items with the highest score. Undefined if there is no item. */
export function maxBy<T>(items: Iterable<T>, scoreOf: (item: T) => number): T | undefined {
  let best: { readonly item: T; readonly score: number } | undefined;
  for (const item of items) {
    const score = scoreOf(item);
    if (best === undefined || score > best.score) best = { item, score };
  }
  return best?.item;
}

/** Returns the first of the items with the lowest score. Undefined if there is no item. */
export function minBy<T>(items: Iterable<T>, scoreOf: (item: T) => number): T | undefined {
  return maxBy(items, (item) => -scoreOf(item));
}

/** Keeps the first occurrence of each value. */
export function unique<T>(values: Iterable<T>): T[] {
  return [...new Set(values)];
}

/** Indexes items by a key. Of several items with one key, the last is kept. */
export function indexBy<T, K>(items: readonly T[], keyOf: (item: T) => K): Map<K, T> {
  return new Map(items.map((item) => [keyOf(item), item]));
}

/** Returns the items that match, and the others. */
export function partition<T>(items: Iterable<T>, matches: (item: T) => boolean): [T[], T[]] {
  const parts: [T[], T[]] = [[], []];
  for (const item of items) parts[matches(item) ? 0 : 1].push(item);
  return parts;
}

/** Returns a comparator for `sort` that puts the lowest score first. */
export function ascending<T>(scoreOf: (item: T) => number): (left: T, right: T) => number {
  return (left, right) => scoreOf(left) - scoreOf(right);
}

/** Returns a comparator for `sort` that puts the highest score first. */
export function descending<T>(scoreOf: (item: T) => number): (left: T, right: T) => number {
  return (left, right) => scoreOf(right) - scoreOf(left);
}

/** Returns the key's value. If there is none, it is created and stored first. */
export function getOrCreate<K, V>(
  map: { get(key: K): V | undefined; set(key: K, value: V): unknown },
  key: K,
  create: () => NoInfer<V>,
): V {
  const known = map.get(key);
  if (known !== undefined) return known;
  const value = create();
  map.set(key, value);
  return value;
}

/** Adds an amount to the key's total, which starts at 0. */
export function addTo<K>(totals: Map<K, number>, key: K, amount: number): void {
  totals.set(key, (totals.get(key) ?? 0) + amount);
}

/** Returns the first `count` items that match, without testing the remaining ones. */
export function firstMatches<T>(items: Iterable<T>, count: number, matches: (item: T) => boolean): T[] {
  const found: T[] = [];
  for (const item of items) {
    if (found.length >= count) break;
    if (matches(item)) found.push(item);
  }
  return found;
}
