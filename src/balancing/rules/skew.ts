/**
 * A move of some guests between two domains (nodes or failure domains). `source` and `target` are domain
 * indexes, or -1 for a node that is in no domain.
 */
export interface CountMove {
  readonly guests: number;
  readonly source: number;
  readonly target: number;
}

/**
 * Returns how many guests must change domains to bring the skew down to `maxSkew`.
 *
 * @param counts The number of guests in each domain.
 */
export function countUneven(counts: Int16Array, maxSkew: number): number {
  if (isEven(counts, maxSkew)) return 0;
  let total = 0;
  for (const count of counts) total += count;
  let minMoves = total;
  // In the end, all counts must lie in a range [lowest, lowest + maxSkew]. Try each value of `lowest` in
  // descending order.
  for (let lowest = Math.floor(total / Math.max(1, counts.length)); lowest >= 0; lowest -= 1) {
    let [above, below] = [0, 0];
    for (const count of counts) {
      if (count > lowest + maxSkew) above += count - lowest - maxSkew;
      else if (count < lowest) below += lowest - count;
    }
    minMoves = Math.min(minMoves, Math.max(above, below));
    // Stop here: a lower range would only increase `above`, so it cannot need fewer moves.
    if (above >= below) break;
  }
  return minMoves;
}

function isEven(counts: Int16Array, maxSkew: number): boolean {
  let [lowest, highest] = [Number.POSITIVE_INFINITY, 0];
  for (const count of counts) {
    if (count < lowest) lowest = count;
    if (count > highest) highest = count;
  }
  return highest - lowest <= maxSkew;
}

/** Returns the change in `countUneven` that the move causes. */
export function unevenChange(counts: Int16Array, maxSkew: number, move: CountMove): number {
  return countUnevenAfter(counts, maxSkew, move) - countUneven(counts, maxSkew);
}

/**
 * Whether the move satisfies a `Spread` rule, or at least does not make it worse. A move is no worse if the
 * target ends up with at most as many guests as the source had. If the source is in no domain, the target is
 * compared with the fullest domain instead.
 */
export function staysEven(counts: Int16Array, maxSkew: number, move: CountMove): boolean {
  const maxCount = counts[move.source] ?? Math.max(...counts);
  return (
    (counts[move.target] ?? 0) + move.guests <= maxCount || countUnevenAfter(counts, maxSkew, move) === 0
  );
}

/**
 * Returns `countUneven` after the move. It applies and reverts the move in place, because copying is too slow
 * for the millions of calls that the search makes.
 */
function countUnevenAfter(counts: Int16Array, maxSkew: number, move: CountMove): number {
  moveCount(counts, move);
  const uneven = countUneven(counts, maxSkew);
  moveCount(counts, { guests: move.guests, source: move.target, target: move.source });
  return uneven;
}

export function moveCount(counts: Int16Array, { guests, source, target }: CountMove): void {
  if (source >= 0) counts[source] = (counts[source] ?? 0) - guests;
  if (target >= 0) counts[target] = (counts[target] ?? 0) + guests;
}
