import { describeAllowed } from '../../../src/api/validation/allowed.ts';
import type { StructuralSchema } from '../../../src/api/validation/structural-schema.ts';

/** JSON Schema draft 7, which helm and editors understand. */
export interface JsonSchema {
  readonly [keyword: string]: unknown;
}

const KEPT = [
  'type',
  'description',
  'default',
  'enum',
  'pattern',
  'minLength',
  'maxLength',
  'minimum',
  'maximum',
  'minItems',
  'maxItems',
  'required',
] as const;

/**
 * Turns a CRD's schema into one for a chart's values. It leaves out the CEL rules, because the API server
 * checks those. It rejects unknown keys, while the API server would silently drop them.
 */
export function valuesSchema(schema: StructuralSchema, parent?: StructuralSchema): JsonSchema {
  const { properties, items, additionalProperties } = schema;
  return {
    ...Object.fromEntries(
      KEPT.filter((keyword) => schema[keyword] !== undefined).map((key) => [key, schema[key]]),
    ),
    ...wordedRejection(schema, parent),
    ...(schema.type === 'object'
      ? { additionalProperties: additionalProperties ? valuesSchema(additionalProperties) : false }
      : {}),
    ...(properties ? { properties: mapValues(properties, (field) => valuesSchema(field, schema)) } : {}),
    ...(items ? { items: valuesSchema(items) } : {}),
  };
}

/**
 * Returns keywords with which helm names the right form if a field has the wrong kind of number, such as 15 for
 * `15%`. JSON Schema has no messages, and helm reports nothing else after a wrong type. So the type admits the
 * number, and `const` rejects it, because helm then prints "value must be" and that constant.
 */
function wordedRejection(schema: StructuralSchema, parent: StructuralSchema | undefined): JsonSchema {
  const hasUnit = schema.type === 'string' && schema['x-kubernetes-validations'] !== undefined;
  const hasExample = schema.type === 'integer' && parent?.example !== undefined;
  if (!hasUnit && !hasExample) return {};
  // Helm quotes the constant, and would escape the quotes in it.
  const form = describeAllowed(schema, parent)
    .replace(/^must be /, '')
    .replaceAll("'", '');
  return { type: [schema.type, 'number'], if: { type: schema.type }, else: { const: form } };
}

/** @throws Error when there is no such field */
export function withoutField(schema: StructuralSchema, field: string): StructuralSchema {
  const { [field]: removed, ...properties } = schema.properties ?? {};
  if (!removed) throw new Error(`The schema has no field ${field}.`);
  return { ...schema, properties, required: (schema.required ?? []).filter((key) => key !== field) };
}

function mapValues<A, B>(
  record: Readonly<Record<string, A>>,
  change: (value: A) => B,
): Readonly<Record<string, B>> {
  return Object.fromEntries(Object.entries(record).map(([key, value]) => [key, change(value)]));
}
