/** Truncates text to `maxLength` characters, counting the ellipsis that is appended. */
export function shorten(text: string, maxLength: number): string {
  if (text.length <= maxLength) return text;
  // Never split a surrogate pair. The Kubernetes API server replaces a lone surrogate, so a stored status
  // with this text would never equal the status that the controller computes.
  return `${text.slice(0, maxLength - 1).replace(/[\uD800-\uDBFF]$/, '')}…`;
}

/** Truncates a message like `shorten`, but drops a command in backticks whole, so that none is pasted in part. */
export function shortenMessage(message: string, maxLength: number): string {
  const short = shorten(message, maxLength);
  const isInCommand = short !== message && short.split('`').length % 2 === 0;
  return isInCommand ? `${short.slice(0, short.lastIndexOf('`'))}…` : short;
}

/** So many characters name a subject and the first items of its list. */
const MIN_LEAD_LENGTH = 80;

/**
 * Joins a text that may grow with the cluster to the remedy that follows it. The text is truncated, so that the remedy
 * ends within `maxLength` characters.
 */
export function shortenBefore(text: string, remedy: string | false | undefined, maxLength: number): string {
  if (!remedy) return text;
  // An Event's limit is in bytes, of which the ellipsis takes three, and the space one.
  const room = maxLength - remedy.length - 3;
  return `${shortenMessage(text, Math.max(MIN_LEAD_LENGTH, room))} ${remedy}`;
}

/** Whether `short` equals `text` or is a result of `shorten(text)`. */
export function matchesShortened(short: string, text: string): boolean {
  return short === text || (short.endsWith('…') && text.startsWith(short.slice(0, -1)));
}
