import { isLiteralGlob, matchesAnyGlob } from './glob.ts';

/** Too many names with fewer letters are one edit apart. */
const MIN_LETTERS_FOR_AN_EDIT = 4;

/** Returns the first entry of `names` that the user probably meant by `wanted`. See `indexSimilarNames`. */
export function similarName(wanted: string, names: readonly string[]): string | undefined {
  return indexSimilarNames(names)(wanted);
}

/**
 * Returns a function that finds the first of `names` that the user probably meant by a name or a glob. It ignores case,
 * separators, leading zeros, a domain suffix and one wrong letter. The digits must match: `pve4` is a different node,
 * not a typo for `pve3`. Each name is split once, and a search compares each character at most a few times.
 */
export function indexSimilarNames(names: readonly string[]): (wanted: string) => string | undefined {
  const entries = names.map((name) => ({ name, lowered: name.toLowerCase(), ...partsOf(name) }));
  const byDigits = Map.groupBy(entries, ({ digits }) => digits);
  return (wanted) => {
    const glob = wanted.toLowerCase();
    const { letters, digits } = partsOf(wanted);
    const peers = byDigits.get(digits) ?? [];
    const matched = isLiteralGlob(glob)
      ? peers.find(({ lowered }) => lowered === glob)
      : entries.find(({ lowered }) => matchesAnyGlob([glob], lowered));
    return (matched ?? peers.find((other) => isTypoOf(letters, other.letters)))?.name;
  };
}

/** Whether two texts are equal, or long enough and at an `editDistance` of 1. It takes linear time. */
function isTypoOf(left: string, right: string): boolean {
  const shorter = Math.min(left.length, right.length);
  const longer = Math.max(left.length, right.length);
  if (shorter < MIN_LETTERS_FOR_AN_EDIT || longer - shorter > 1) return left === right;
  let start = 0;
  while (start < shorter && left[start] === right[start]) start += 1;
  let end = 0;
  while (start + end < shorter && left[left.length - 1 - end] === right[right.length - 1 - end]) end += 1;
  const differing = longer - start - end;
  const isSwap = shorter === longer && left[start] === right[start + 1] && left[start + 1] === right[start];
  return differing <= 1 || (differing === 2 && isSwap);
}

/** Splits a name for comparison: `SW-HCA-01.example` has the letters `swhca#` and the digits `1`. */
function partsOf(name: string): { readonly letters: string; readonly digits: string } {
  const [host = ''] = name.toLowerCase().split('.');
  const plain = host.replaceAll(/[-_ ]/g, '');
  const digits = plain.match(/\d+/g) ?? [];
  return {
    letters: plain.replaceAll(/\d+/g, '#'),
    digits: digits.map((run) => run.replace(/^0+(?=\d)/, '')).join(),
  };
}

/** Returns how many characters must be added, removed, replaced or swapped to turn one text into the other. */
export function editDistance(left: string, right: string): number {
  let older: number[] = [];
  let previous = Array.from({ length: right.length + 1 }, (_, column) => column);
  for (let row = 0; row < left.length; row += 1) {
    const current = [row + 1];
    for (let column = 0; column < right.length; column += 1) {
      const replaced = (previous[column] ?? 0) + Number(left[row] !== right[column]);
      const isSwap = left[row] === right[column - 1] && left[row - 1] === right[column];
      const swapped = isSwap ? (older[column - 1] ?? 0) + 1 : replaced;
      current.push(Math.min(replaced, swapped, (previous[column + 1] ?? 0) + 1, (current[column] ?? 0) + 1));
    }
    [older, previous] = [previous, current];
  }
  return previous[right.length] ?? 0;
}
