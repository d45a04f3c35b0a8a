/**
 * Describes a field of a scenario file. `schema` validates the value as written in the file (`Written`).
 * `fill` converts that value and applies defaults, which produces the value that the simulator uses
 * (`Filled`).
 */
export interface FieldType<Written, Filled, Unit extends string = string> {
  readonly schema: object;
  /** Converts a value that has passed schema validation. */
  readonly fill: (written: Written) => Filled;
  /** The suffix of the converted field's name: `memory: 64Gi` becomes `memoryBytes`. */
  readonly unit: Unit;
}

type AnyFieldType = FieldType<never, unknown>;
type Fields = Readonly<Record<string, AnyFieldType>>;

export type Written<K extends AnyFieldType> = Parameters<K['fill']>[0];
export type Filled<K extends AnyFieldType> = ReturnType<K['fill']>;

export function fieldType<W, F>(schema: object, fill: (written: W) => F): FieldType<W, F, ''> {
  return { schema, fill, unit: '' };
}

type ValueOf<Schema> = Schema extends { readonly enum: readonly (infer Choice)[] }
  ? Choice
  : Schema extends { readonly const: infer Constant }
    ? Constant
    : Schema extends { readonly type: 'string' }
      ? string
      : Schema extends { readonly type: 'boolean' }
        ? boolean
        : number;

/** Defines a value that needs no conversion. */
export function value<const Schema extends object>(
  schema: Schema,
): FieldType<ValueOf<Schema>, ValueOf<Schema>, ''> {
  return fieldType(schema, (written) => written);
}

export function list<W, F>(items: FieldType<W, F>, minItems = 0): FieldType<readonly W[], readonly F[], ''> {
  return fieldType({ type: 'array', items: items.schema, minItems }, (written) => written.map(items.fill));
}

/** Gives an optional field a default value. */
export function or<K extends AnyFieldType>(
  field: K,
  otherwise: Written<K>,
): K & { readonly otherwise: Written<K> } {
  return { ...field, otherwise };
}

/** Keeps a type's schema but skips its conversion. */
export function unfilled<W>(base: FieldType<W, unknown>): FieldType<W, W, ''> {
  return fieldType(base.schema, (written) => written);
}

/** Extends a type with values derived from its converted fields. */
export function derived<W, F, D>(base: FieldType<W, F, ''>, derive: (filled: F) => D): FieldType<W, D, ''> {
  return fieldType(base.schema, (written) => derive(base.fill(written)));
}

type Named<Name extends PropertyKey, K extends AnyFieldType> = `${Name & string}${K['unit']}`;
/** Flattens an intersection, so that editors and error messages show all its fields. */
type Flatten<T> = { readonly [Name in keyof T]: T[Name] } & {};
type WrittenRecord<Required extends Fields, Optional extends Fields> = {
  readonly [Name in keyof Required]: Written<Required[Name]>;
} & { readonly [Name in keyof Optional]?: Written<Optional[Name]> };
type FilledRecord<Required extends Fields, Optional extends Fields> = {
  readonly [Name in keyof Required as Named<Name, Required[Name]>]: Filled<Required[Name]>;
} & {
  readonly [Name in keyof Optional as Named<Name, Optional[Name]>]:
    | Filled<Optional[Name]>
    | (Optional[Name] extends { readonly otherwise: unknown } ? never : undefined);
};

/** An object with these fields and no others. */
export function record<Required extends Fields, Optional extends Fields>(
  required: Required,
  optional: Optional,
): FieldType<Flatten<WrittenRecord<Required, Optional>>, Flatten<FilledRecord<Required, Optional>>, ''> {
  const fields = Object.entries<AnyFieldType & { readonly otherwise?: unknown }>({
    ...required,
    ...optional,
  });
  const schema = {
    type: 'object',
    properties: Object.fromEntries(fields.map(([name, field]) => [name, field.schema])),
    required: Object.keys(required),
    additionalProperties: false,
  };
  return fieldType(schema, (written) => {
    const values: Readonly<Record<string, unknown>> = written;
    const filled = fields.map(([name, { fill, unit, otherwise }]) => {
      const present = values[name] ?? otherwise;
      return [`${name}${unit}`, present === undefined ? undefined : fill(present as never)];
    });
    return Object.fromEntries(filled) as Flatten<FilledRecord<Required, Optional>>;
  });
}
