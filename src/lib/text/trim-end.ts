/**
 * Removes the given characters from the end of a string. A regular expression such as `/x+$/` would take
 * quadratic time on a long run of them in the middle.
 */
export function trimEndOf(text: string, characters: string): string {
  let end = text.length;
  while (end > 0 && characters.includes(text.charAt(end - 1))) end -= 1;
  return text.slice(0, end);
}
