/** Formats JSON with one line per entry of the two outer levels, which is compact but still diffs well. */
export function jsonText(value: object, depth = 2): string {
  return `${textOf(value, depth)}\n`;
}

function textOf(value: unknown, depth: number): string {
  if (depth === 0 || typeof value !== 'object' || value === null) return JSON.stringify(value);
  if (Array.isArray(value))
    return lines(
      '[',
      value.map((item) => textOf(item, depth - 1)),
      ']',
    );
  const entries = Object.entries(value).filter(([, part]) => part !== undefined);
  return lines(
    '{',
    entries.map(([key, part]) => `${JSON.stringify(key)}: ${textOf(part, depth - 1)}`),
    '}',
  );
}

function lines(begin: string, entries: readonly string[], end: string): string {
  return entries.length === 0 ? `${begin}${end}` : `${begin}\n${entries.join(',\n')}\n${end}`;
}
