import { isRecord } from '../../lib/fields.ts';
import type { StructuralSchema } from './structural-schema.ts';

/**
 * Prunes a value to fit a schema. Truncates long strings and lists, and drops unknown fields. An object that
 * lacks a required field is dropped entirely. Returns undefined if nothing is left. Does not evaluate CEL
 * rules. Keeps unknown enum values, which a newer version may have stored under its CRD. A part that fits is returned
 * itself, so that a later comparison can skip it.
 */
export function fitToSchema(schema: StructuralSchema, value: unknown): unknown {
  switch (schema.type) {
    case 'object':
      return isRecord(value) ? fitObject(schema, value) : undefined;
    case 'array':
      return Array.isArray(value) ? fitList(schema, value) : undefined;
    case 'string':
      return typeof value === 'string' ? fitString(schema, value) : undefined;
    case 'integer':
      return typeof value === 'number' ? clampNumber(schema, value) : undefined;
    case 'boolean':
      return typeof value === 'boolean' ? value : undefined;
  }
}

function fitObject(
  { properties, required = [] }: StructuralSchema,
  value: Readonly<Record<string, unknown>>,
) {
  if (properties === undefined) return value;
  const result: Record<string, unknown> = {};
  let isUnchanged = true;
  for (const name of Object.keys(value)) {
    const property = properties[name];
    const fit = property && fitToSchema(property, value[name]);
    if (fit !== undefined) result[name] = fit;
    isUnchanged &&= fit !== undefined && fit === value[name];
  }
  if (!required.every((name) => name in result)) return undefined;
  return isUnchanged ? value : result;
}

function fitList({ items, maxItems }: StructuralSchema, value: readonly unknown[]): readonly unknown[] {
  const fit = items
    ? value.map((item) => fitToSchema(items, item)).filter((item) => item !== undefined)
    : value;
  const keptItems = fit.slice(0, maxItems);
  const isUnchanged = keptItems.length === value.length && keptItems.every((item, at) => item === value[at]);
  return isUnchanged ? value : keptItems;
}

function fitString(schema: StructuralSchema, value: string): string | undefined {
  if (value.length < (schema.minLength ?? 0)) return undefined;
  if (value.length <= (schema.maxLength ?? value.length)) return value;
  // A truncated timestamp would be invalid, so drop it. Never split a surrogate pair, because the API server
  // would replace the remaining half.
  return schema.format === undefined
    ? value.slice(0, schema.maxLength).replace(/[\uD800-\uDBFF]$/, '')
    : undefined;
}

function clampNumber(schema: StructuralSchema, value: number): number {
  const { minimum = value, maximum = value } = schema;
  return Math.min(maximum, Math.max(minimum, value));
}
