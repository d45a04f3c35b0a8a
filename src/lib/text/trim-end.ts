/**
 * Removes the given characters from the end of a string. Uses a loop, because a regular expression such as
 * `/x+$/` takes quadratic time if the middle of the string has a long run of `x`.
 */
export function trimEndOf(text: string, characters: string): string {
  let end = text.length;
  while (end > 0 && characters.includes(text.charAt(end - 1))) end -= 1;
  return text.slice(0, end);
}
