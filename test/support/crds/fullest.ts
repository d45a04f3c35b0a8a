import type { StructuralSchema } from '../../../src/api/validation/structural-schema.ts';

const MAX_LENGTH_TIMESTAMP = '2026-12-31T23:59:59.999999999+00:00';
// A timestamp in whole seconds, as the operator writes them.
const TIME = '2026-12-31T23:59:59Z';

/**
 * Returns the largest value that a schema accepts: all fields are set, and all lists, strings and numbers are
 * at their maximum. A string with a format rule gets its default, an https URL, a fingerprint, or the example
 * from the rule's message.
 */
export function maximalValue(schema: StructuralSchema, index = 0): unknown {
  switch (schema.type) {
    case 'boolean':
      return false;
    case 'integer':
      return schema.maximum;
    case 'string':
      return longest(schema);
    case 'array':
      return fullList(schema);
    case 'object':
      return Object.fromEntries(
        Object.entries(schema.properties ?? {}).map(([key, property]) => [
          key,
          maximalValue(property, index),
        ]),
      );
  }
}

function longest(schema: StructuralSchema): string {
  if (schema.enum) return schema.enum.reduce((best, word) => (word.length > best.length ? word : best));
  if (schema.format === 'date-time')
    return (schema.maxLength ?? 0) < MAX_LENGTH_TIMESTAMP.length ? TIME : MAX_LENGTH_TIMESTAMP;
  if (typeof schema.default === 'string') return schema.default;
  const wants = (part: string) =>
    schema['x-kubernetes-validations']?.some(({ rule }) => rule.includes(part)) ?? false;
  if (wants('([0-9A-F]{2}:){31}')) return Array.from({ length: 32 }, () => 'AB').join(':');
  if (wants('^https://')) return 'https://'.padEnd(schema.maxLength ?? 0, 'x');
  return exampleOf(schema) ?? ''.padEnd(schema.maxLength ?? 0, 'x');
}

/** Extracts the example from a validation rule's message. */
function exampleOf(schema: StructuralSchema): string | undefined {
  const [rule] = schema['x-kubernetes-validations'] ?? [];
  return rule && /such as '([^']+)'/.exec(rule.message)?.[1];
}

function fullList(schema: StructuralSchema): readonly unknown[] {
  const { items, maxItems = 0 } = schema;
  if (!items) return [];
  const keys = schema['x-kubernetes-list-map-keys'] ?? [];
  return Array.from({ length: maxItems }, (_, index) => {
    const item = maximalValue(items);
    if (keys.length === 0 || typeof item !== 'object' || item === null) return item;
    // The keys of a keyed list have to differ.
    const unique = keys.map((key) => [
      key,
      `${index}`.padStart(items.properties?.[key]?.maxLength ?? 1, 'x'),
    ]);
    return { ...item, ...Object.fromEntries(unique) };
  });
}

const SUM_RULE = /has\(each\.(\w+)\) \? size\(each\.\1\) : 0\)\.sum\(\) <= (\d+)/;

/**
 * Trims the inner lists of a list's entries, such as `companions`, to the total that validation allows. They are spread over all
 * entries, which takes the most space.
 */
export function withinSums(schema: StructuralSchema, value: unknown): unknown {
  if (Array.isArray(value)) {
    const { items } = schema;
    const [rule] = schema['x-kubernetes-validations'] ?? [];
    const [, field, most] = SUM_RULE.exec(rule?.rule ?? '') ?? [];
    if (items === undefined || field === undefined) return value;
    return value.map((entry, index) =>
      withFirst(entry, field, Math.ceil((Number(most) - index) / value.length)),
    );
  }
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(
    Object.entries(value).map(([key, part]) => {
      const property = schema.properties?.[key];
      return [key, property === undefined ? part : withinSums(property, part)];
    }),
  );
}

function withFirst(entry: Readonly<Record<string, unknown>>, field: string, count: number): object {
  const { [field]: list, ...rest } = entry;
  if (!Array.isArray(list)) return entry;
  return count > 0 ? { ...rest, [field]: list.slice(0, count) } : rest;
}
