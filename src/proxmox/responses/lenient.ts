/** Reads parts of a response that no schema checks. */

/** Returns an own property. Inherited ones are ignored, because a node may be called `constructor`. */
export function ownValue<T>(record: Readonly<Record<string, T>> | undefined, key: string): T | undefined {
  return record && Object.hasOwn(record, key) ? record[key] : undefined;
}

const OFF: readonly unknown[] = [undefined, null, 0, '0', '', false];

/**
 * Whether a flag is set. Unknown values count as set, which is the safe choice for the flags that we read.
 */
export function isSet(flag: unknown): boolean {
  return !OFF.includes(flag);
}
