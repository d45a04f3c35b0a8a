/** Lenient accessors for JSON and YAML from other programs. */

export type Fields = Readonly<Record<string, unknown>>;

/** Whether an unvalidated value is a JSON object. */
export function isRecord(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Returns the value if it is an object, and an empty object otherwise. */
export function fieldsOf(value: unknown): Fields {
  return isRecord(value) ? value : {};
}

/** Parses a JSON object. Returns an empty object for any other text. */
export function parseFields(json: string): Fields {
  try {
    return fieldsOf(JSON.parse(json));
  } catch {
    return {};
  }
}

export function listOf(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : [];
}

/**
 * Returns a non-empty string, or undefined. Numbers and booleans are converted to strings, because YAML
 * parses an unquoted name or password such as `1234` as a number.
 */
export function textOf(value: unknown): string | undefined {
  if (typeof value === 'number' || typeof value === 'boolean') return String(value);
  return typeof value === 'string' && value !== '' ? value : undefined;
}
