import { isRecord } from '../../lib/fields.ts';
import type { StructuralSchema } from './structural-schema.ts';

/**
 * Copies the value and applies the schema's defaults to absent and null fields, as the API server does.
 * Defaults inside a default object are applied too.
 */
export function withDefaults(schema: StructuralSchema, value: unknown): unknown {
  if (Array.isArray(value)) {
    const { items } = schema;
    return items ? value.map((item) => withDefaults(items, item)) : value;
  }
  if (!isRecord(value)) return value;
  const result: Record<string, unknown> = { ...value };
  for (const [key, property] of Object.entries(schema.properties ?? {})) {
    const present = result[key] ?? copyOf(property.default);
    if (present !== undefined) result[key] = withDefaults(property, present);
  }
  return result;
}

/** Copies a default. Most are primitive or absent, and `structuredClone` is slow even for those. */
function copyOf(value: unknown): unknown {
  return typeof value === 'object' ? structuredClone(value) : value;
}
