/**
 * Returns the entry of `names` that the user probably meant by `wanted`. Ignores case, separators, leading
 * zeros, a domain suffix and one wrong letter. The digits must match: `pve4` is a different node, not a typo
 * for `pve3`.
 */
export function similarName(wanted: string, names: readonly string[]): string | undefined {
  const { letters, digits } = partsOf(wanted);
  return names.find((name) => {
    const other = partsOf(name);
    return digits === other.digits && isWithinOneEdit(letters, other.letters);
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

/**
 * Whether two names differ by at most one wrong, missing, extra or swapped letter. Short names must be equal,
 * because too many of them are one edit apart.
 */
function isWithinOneEdit(left: string, right: string): boolean {
  if (left === right) return true;
  if (Math.min(left.length, right.length) < 4) return false;
  let start = 0;
  while (start < left.length && left[start] === right[start]) start += 1;
  let end = 0;
  const shorter = Math.min(left.length, right.length) - start;
  while (end < shorter && left.at(-1 - end) === right.at(-1 - end)) end += 1;
  const [one, other] = [left.slice(start, left.length - end), right.slice(start, right.length - end)];
  return (one.length <= 1 && other.length <= 1) || (one.length === 2 && one === `${other[1]}${other[0]}`);
}
