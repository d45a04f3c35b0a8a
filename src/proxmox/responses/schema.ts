import { Ajv, type ErrorObject } from 'ajv';
import { OperatorError } from '../../lib/errors.ts';

/**
 * Builders and validators for JSON Schemas from which TypeScript types are inferred. A schema lists only the
 * fields that we use, and allows others.
 */

declare const allowed: unique symbol;

/** A JSON Schema for values of type `T`. */
export interface Schema<T> {
  readonly [allowed]?: T;
}

/** The type of the values that a schema allows. */
export type Infer<S> = S extends Schema<infer T> ? T : never;
type Fields = Readonly<Record<string, Schema<unknown>>>;
type ObjectOf<Required extends Fields, Optional extends Fields> = {
  readonly [Name in keyof Required]: Infer<Required[Name]>;
} & { readonly [Name in keyof Optional]?: Infer<Optional[Name]> };

// A validated number is always finite: JSON such as `1e999` parses to Infinity, but Ajv rejects that value.
// The meta-schema is disabled to save memory, which is safe because our schemas come from typed builders.
// Optimising the generated code would take more memory and time than it saves.
const ajv = new Ajv({
  code: { optimize: false },
  meta: false,
  validateSchema: false,
  allowUnionTypes: true,
  ownProperties: true,
  strictTypes: false,
});

export function matches<T>(schema: Schema<T>, value: unknown): value is T {
  // Each schema is compiled on first use. Compiling them all would take a quarter of the startup time.
  return ajv.validate(schema, value);
}

/** What is wrong with a value that does not match, such as `` `cpu` must be >= 0 ``. */
export function describeMismatch(schema: Schema<unknown>, value: unknown): string {
  ajv.validate(schema, value);
  return describe(ajv.errors?.[0]);
}

/** Returns the checked value. Throws `UnexpectedAnswer`, which names the path and the field. */
export function validateResponse<T>(schema: Schema<T>, value: unknown, path: string): T {
  if (matches(schema, value)) return value;
  throw unexpectedResponse(path, describeMismatch(schema, value));
}

export function unexpectedResponse(path: string, what: string): OperatorError {
  return new OperatorError(
    'UnexpectedAnswer',
    `The response to GET ${path} is not what Proxmox VE sends: ${what}. ` +
      'Check that the endpoint is a Proxmox VE host of version 7 to 9.',
  );
}

function describe(error: ErrorObject | undefined): string {
  if (!error) return 'it is malformed';
  const at = error.instancePath.split('/').slice(1);
  // Undo the escapes of JSON Pointer.
  const field = at.map((part) => part.replaceAll('~1', '/').replaceAll('~0', '~')).join('.');
  const missing = error.keyword === 'required' ? error.params.missingProperty : undefined;
  if (typeof missing === 'string') return `\`${field ? `${field}.` : ''}${missing}\` is missing`;
  // Truncate the field name, because it may be untrusted text of any length.
  return `${field ? `\`${field.slice(0, 100)}\`` : 'it'} ${error.message ?? 'is malformed'}`;
}

/** Wraps a raw JSON Schema that the builders below cannot express. */
export function schema<T>(json: object): Schema<T> {
  return json;
}

/** An object with at least the required fields. Fields that are not listed are allowed and not checked. */
export function object<Required extends Fields, Optional extends Fields = Record<never, never>>(
  required: Required,
  optional?: Optional,
): Schema<ObjectOf<Required, Optional>> {
  return schema({
    type: 'object',
    required: Object.keys(required),
    properties: { ...required, ...optional },
  });
}

/** An object whose fields are all optional. */
export function partial<Optional extends Fields>(optional: Optional) {
  return object({}, optional);
}

/** An object with arbitrary keys and values of one type. */
export function record<T>(values: Schema<T>): Schema<Readonly<Record<string, T>>> {
  return schema({ type: 'object', additionalProperties: values });
}

export function list<T>(items: Schema<T>, limits: object = {}): Schema<readonly T[]> {
  return schema({ type: 'array', items, ...limits });
}

export function oneOf<const Values extends readonly (string | number | boolean)[]>(
  ...values: Values
): Schema<Values[number]> {
  return schema({ enum: values });
}

/** A union of objects, discriminated by their `type` field. */
export function byType<Kinds extends Fields>(
  kinds: Kinds,
): Schema<{ [Type in keyof Kinds]: { readonly type: Type } & Infer<Kinds[Type]> }[keyof Kinds]> {
  const conditions = Object.entries(kinds).map(([type, kind]) => ({
    if: { properties: { type: { const: type } } },
    // biome-ignore lint/suspicious/noThenProperty: a JSON Schema keyword
    then: kind,
  }));
  return schema({ ...object({ type: oneOf(...Object.keys(kinds)) }), allOf: conditions });
}

export function text(limits: object = {}): Schema<string> {
  return schema({ type: 'string', ...limits });
}

export function textOrNull(limits: object = {}): Schema<string | null> {
  return schema({ type: ['string', 'null'], ...limits });
}

export function number(minimum: number, maximum: number): Schema<number> {
  return schema({ type: 'number', minimum, maximum });
}

export function integer(minimum: number, maximum = Number.MAX_VALUE): Schema<number> {
  return schema({ type: 'integer', minimum, maximum });
}

export function anyOf<A, B>(one: Schema<A>, other: Schema<B>): Schema<A | B> {
  return schema({ anyOf: [one, other] });
}

/**
 * Accepts any value. Use it if the shape differs between versions, or if entries are validated one by one.
 */
export const ANYTHING = schema<unknown>({});

export const INTEGER = schema<number>({ type: 'integer' });

// The numeric schemas below reject negative and implausibly large values.
export const NODE_NAME = text({ pattern: '^[A-Za-z0-9]([A-Za-z0-9-]*[A-Za-z0-9])?$', maxLength: 63 });
export const VMID = integer(100, 999_999_999);
export const BYTES = number(0, Number.MAX_SAFE_INTEGER);
export const SECONDS = number(0, 1e10);
/** Seconds since the epoch. */
export const TIME = number(0, 1e11);
export const CPU_COUNT = number(0, 8192);
/** CPU use as a fraction. A guest's value may slightly exceed 1. */
export const CPU_FRACTION = number(0, 1000);
export const FLAG = oneOf(0, 1, true, false);
export const NULL = schema<null>({ type: 'null' });
export const DIGITS = text({ pattern: '^\\d+(\\.\\d+)?$', maxLength: 12 });
/** PVE sends some numbers as strings (`loadavg`, a container's CPU limit). */
export const DECIMAL = anyOf(DIGITS, number(0, 1e12));
