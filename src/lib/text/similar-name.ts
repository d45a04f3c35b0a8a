import { matchesAnyGlob } from './glob.ts';

/**
 * Returns the entry of `names` that the user probably meant by `wanted`. Ignores case, separators, leading
 * zeros, a domain suffix and one wrong letter. The digits must match: `pve4` is a different node, not a typo
 * for `pve3`. `wanted` may be a glob.
 */
export function similarName(wanted: string, names: readonly string[]): string | undefined {
  const matched = names.find((name) => matchesAnyGlob([wanted.toLowerCase()], name.toLowerCase()));
  if (matched !== undefined) return matched;
  const { letters, digits } = partsOf(wanted);
  return names.find((name) => {
    const other = partsOf(name);
    // Too many short names are one edit apart.
    const maxEdits = Math.min(letters.length, other.letters.length) < 4 ? 0 : 1;
    return digits === other.digits && editDistance(letters, other.letters) <= maxEdits;
  });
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
