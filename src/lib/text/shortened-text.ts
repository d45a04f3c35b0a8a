/** Truncates text to a maximum length, which includes a trailing ellipsis. */
export function shorten(text: string, maxLength: number): string {
  if (text.length <= maxLength) return text;
  // Never split a surrogate pair. The API server would replace the remaining half, so the stored status would
  // never equal the computed one.
  return `${text.slice(0, maxLength - 1).replace(/[\uD800-\uDBFF]$/, '')}…`;
}

/** Whether `short` equals `text` or is a result of `shorten(text)`. */
export function matchesShortened(short: string, text: string): boolean {
  return short === text || (short.endsWith('…') && text.startsWith(short.slice(0, -1)));
}
