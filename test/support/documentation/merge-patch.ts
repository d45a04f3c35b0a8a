import { isRecord } from '../../../src/lib/fields.ts';

/** Applies a JSON merge patch (RFC 7386), as `kubectl patch --type merge` does. */
export function mergePatch(target: unknown, patch: unknown): unknown {
  if (!isRecord(patch)) return patch;
  const before = isRecord(target) ? target : {};
  const changed = Object.entries(patch).map(([key, value]) => [key, mergePatch(before[key], value)]);
  return Object.fromEntries(
    Object.entries({ ...before, ...Object.fromEntries(changed) }).filter(([, value]) => value !== null),
  );
}
