/** Whether the whole `text` matches a glob with `*` (any characters, even `/`) and `?` (one character). */
function matchesGlob(glob: string, text: string): boolean {
  // Backtrack only to the last star. A regular expression could take exponential time on some patterns.
  let at = 0;
  let pattern = 0;
  let star = -1;
  let resume = 0;
  while (at < text.length) {
    const character = glob[pattern];
    if (character === '*') {
      star = pattern++;
      resume = at;
    } else if (character === '?' || (character !== undefined && character === text[at])) {
      pattern += 1;
      at += 1;
    } else if (star >= 0) {
      pattern = star + 1;
      at = ++resume;
    } else {
      return false;
    }
  }
  while (glob[pattern] === '*') pattern += 1;
  return pattern === glob.length;
}

/** Whether the glob is a literal name, without `*` or `?`. */
export function isLiteralGlob(glob: string): boolean {
  return !/[*?]/.test(glob);
}

export function matchesAnyGlob(globs: readonly string[], text: string): boolean {
  return globs.some((glob) => matchesGlob(glob, text));
}
