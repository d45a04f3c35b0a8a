import type { StructuralSchema } from '../../../src/api/validation/structural-schema.ts';

/**
 * JSON Schema for json-schema-to-typescript. `title` names the generated type, and `tsType` replaces it with
 * literal TypeScript.
 */
export interface TypeSchema {
  readonly title?: string;
  readonly tsType?: string;
  readonly type?: string;
  readonly description?: string;
  readonly enum?: readonly string[];
  readonly required?: readonly string[];
  readonly properties?: Readonly<Record<string, TypeSchema>>;
  readonly items?: TypeSchema;
}

/**
 * Keeps the parts of a schema that matter for a type: names, descriptions and shapes.
 *
 * Fields with a default become required, because the API server fills them in before anyone reads them.
 * Fields that a rule requires become required too. The status stays optional, because objects from files have
 * none.
 *
 * @param names type names by path (`status.nodes[]`); the path of the schema itself is ''
 */
export function typeSchema(
  schema: StructuralSchema,
  names: Readonly<Record<string, string>>,
  path = '',
): TypeSchema {
  const { type, description, items } = schema;
  const name = names[path];
  const properties = Object.entries(schema.properties ?? {});
  return {
    ...(name && { title: name }),
    type,
    ...(description && { description }),
    ...(schema.enum && { enum: schema.enum }),
    ...(items && { items: typeSchema(items, names, `${path}[]`) }),
    ...(properties.length > 0 && {
      properties: Object.fromEntries(
        properties.map(([key, value]) => [key, typeSchema(value, names, path ? `${path}.${key}` : key)]),
      ),
      required: properties.map(([key]) => key).filter((key) => isAlwaysPresent(schema, key)),
    }),
  };
}

function isAlwaysPresent(schema: StructuralSchema, key: string): boolean {
  if (schema.required?.includes(key)) return true;
  if (key !== 'status' && schema.properties?.[key]?.default !== undefined) return true;
  return (schema['x-kubernetes-validations'] ?? []).some(({ rule }) => requiredByRule(rule).includes(key));
}

/**
 * Returns the fields that a CEL rule requires: `[cpu, memory]` for `has(self.cpu) && has(self.memory)`. The
 * CRDs use such rules instead of `required` for a better error message.
 */
function requiredByRule(rule: string): readonly string[] {
  const keys = rule.split('&&').map((term) => /^\s*has\(self\.(\w+)\)\s*$/.exec(term)?.[1]);
  return keys.every((key) => key !== undefined) ? keys : [];
}
