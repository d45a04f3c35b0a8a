import { Ajv, type ErrorObject, type ValidateFunction } from 'ajv';
import { getOrCreate, indexBy } from '../../lib/collections.ts';
import { capitalize } from '../../lib/text/sentence.ts';
import { describeAllowed, describeValue } from './allowed.ts';
import { type FieldProblem, formatPath, type StructuralSchema } from './structural-schema.ts';

const DATE_TIME = /^\d{4}-\d{2}-\d{2}[Tt]\d{2}:\d{2}:\d{2}(\.\d+)?([Zz]|[+-]\d{2}:\d{2})$/;

const validatorOf = cachedCompiler({ allErrors: true });
const quickValidatorOf = cachedCompiler({ allErrors: false });

function cachedCompiler({ allErrors }: { readonly allErrors: boolean }) {
  const ajv = new Ajv({
    allErrors,
    // Optimising the generated code would take more memory and time than it saves.
    code: { optimize: false },
    // The API server checks the CRDs, so Ajv need not compile its meta-schema for that.
    meta: false,
    validateSchema: false,
    // Our own messages need the value and its schema in each error.
    messages: false,
    verbose: true,
    strict: false,
    formats: { 'date-time': (text: string) => DATE_TIME.test(text) && !Number.isNaN(Date.parse(text)) },
  });
  const validators = new WeakMap<StructuralSchema, ValidateFunction>();
  return (schema: StructuralSchema) => getOrCreate(validators, schema, () => ajv.compile(jsonSchema(schema)));
}

/** Whether a value has no schema violation. It stops at the first, so its memory does not grow with their number. */
export function fitsSchema(schema: StructuralSchema, value: unknown): boolean {
  return quickValidatorOf(schema)(value);
}

/** Returns all schema violations in a value, including unknown fields. Does not evaluate CEL rules. */
export function schemaViolations(schema: StructuralSchema, value: unknown): readonly FieldProblem[] {
  const validate = validatorOf(schema);
  if (validate(value)) return [];
  const problems = (validate.errors ?? []).map((error) => problemOf(error, schema, value));
  // Remove duplicates. One field can violate several schema keywords, and each gives the same message.
  return [...indexBy(problems, ({ path, message }) => `${path} ${message}`).values()];
}

/** Converts a CRD schema to JSON Schema. Adds `additionalProperties: false` to reject unknown fields. */
function jsonSchema(schema: StructuralSchema): object {
  const { properties, items, additionalProperties, ...rest } = schema;
  return {
    ...rest,
    ...(items && { items: jsonSchema(items) }),
    ...(additionalProperties && { additionalProperties: jsonSchema(additionalProperties) }),
    ...(properties && {
      additionalProperties: false,
      properties: Object.fromEntries(
        Object.entries(properties).map(([key, property]) => [key, jsonSchema(property)]),
      ),
    }),
  };
}

function problemOf(error: ErrorObject, root: StructuralSchema, document: unknown): FieldProblem {
  const segments = pathSegments(error.instancePath, document);
  // The cast is safe: the JSON Schema differs from the structural schema only in `additionalProperties`.
  const schema = error.parentSchema as StructuralSchema;
  if (error.keyword === 'additionalProperties') {
    const name = String(error.params.additionalProperty);
    const message = `is not a known field; ${adviseOnField(name, schema)}`;
    return { path: formatPath([...segments, name]), message };
  }
  if (error.keyword === 'required') {
    const key = String(error.params.missingProperty);
    const property = schema.properties?.[key];
    const allowed = property ? `: it ${describeAllowed(property)}` : '';
    return { path: formatPath([...segments, key]), message: `is required${allowed}` };
  }
  const parent = schemaAt(root, segments.slice(0, -1));
  const path = formatPath(segments);
  const isQuoted =
    error.keyword === 'type' &&
    /^(\d+|true|false)$/.test(String(error.data)) &&
    typeof error.data === 'string';
  const value = `${isQuoted ? 'the string ' : ''}${describeValue(error.data, path)}`;
  return { path, message: `${describeAllowed(schema, parent)}; it is ${value}` };
}

/** Says where an unknown field of an object belongs, or else which fields the object has. */
function adviseOnField(name: string, { properties = {} }: StructuralSchema): string {
  // Messages and the manual name a field by its path, which users paste as a key.
  const [, start, child = name] = /^(\w+)\.(\w+)$/.exec(name) ?? [];
  const fields = Object.keys(properties);
  const parents = fields.filter((field) =>
    start ? field === start : Object.hasOwn(properties[field]?.properties ?? {}, name),
  );
  if (parents.length === 1) return `write \`${child}\` on its own, indented line below \`${parents[0]}:\``;
  // A user may know only the last word of a field's name, such as `cooldown` of `guestCooldown`.
  const [meant, ...others] = fields.flatMap((field) =>
    Object.keys(properties[field]?.properties ?? {})
      .filter((key) => key.endsWith(capitalize(name)))
      .map((key) => `did you mean \`${key}\` below \`${field}:\`?`),
  );
  return meant && others.length === 0 ? meant : `the known fields are ${fields.join(', ')}`;
}

function schemaAt(
  root: StructuralSchema,
  segments: readonly (string | number)[],
): StructuralSchema | undefined {
  return segments.reduce<StructuralSchema | undefined>(
    (schema, segment) => (typeof segment === 'number' ? schema?.items : schema?.properties?.[segment]),
    root,
  );
}

/**
 * Splits an RFC 6901 pointer (`/spec/endpoints/0`) into segments. A segment is converted to a number if it
 * indexes an array in `document`.
 */
function pathSegments(pointer: string, document: unknown): readonly (string | number)[] {
  let value = document;
  return pointer
    .split('/')
    .slice(1)
    .map((token) => {
      const key = token.replaceAll('~1', '/').replaceAll('~0', '~');
      const segment = Array.isArray(value) ? Number(key) : key;
      value = Object(value)[key];
      return segment;
    });
}
