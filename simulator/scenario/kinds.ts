/**
 * The type of a scenario field: the JSON Schema of its input, and a function that converts the input and
 * fills in defaults. The TypeScript types of input and output are inferred from it.
 */
export interface Kind<Written, Filled, Unit extends string = string> {
  readonly schema: object;
  /** Converts a value that has passed schema validation. */
  readonly fill: (written: Written) => Filled;
  /** The suffix of the converted field's name: `memory: 64Gi` becomes `memoryBytes`. */
  readonly unit: Unit;
}

type AnyKind = Kind<never, unknown>;
type Fields = Readonly<Record<string, AnyKind>>;

export type Written<K extends AnyKind> = Parameters<K['fill']>[0];
export type Filled<K extends AnyKind> = ReturnType<K['fill']>;

export function kind<W, F>(schema: object, fill: (written: W) => F): Kind<W, F, ''> {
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
): Kind<ValueOf<Schema>, ValueOf<Schema>, ''> {
  return kind(schema, (written) => written);
}

export function list<W, F>(items: Kind<W, F>, minItems = 0): Kind<readonly W[], readonly F[], ''> {
  return kind({ type: 'array', items: items.schema, minItems }, (written) => written.map(items.fill));
}

/** Gives an optional field a default value. */
export function or<K extends AnyKind>(
  field: K,
  otherwise: Written<K>,
): K & { readonly otherwise: Written<K> } {
  return { ...field, otherwise };
}

/** Keeps a type's schema but skips its conversion. */
export function unfilled<W>(base: Kind<W, unknown>): Kind<W, W, ''> {
  return kind(base.schema, (written) => written);
}

/** Extends a type with values derived from its converted fields. */
export function derived<W, F, D>(base: Kind<W, F, ''>, derive: (filled: F) => D): Kind<W, D, ''> {
  return kind(base.schema, (written) => derive(base.fill(written)));
}

type Named<Name extends PropertyKey, K extends AnyKind> = `${Name & string}${K['unit']}`;
/** Flattens an intersection, so that editors and error messages show all its fields. */
type Joined<T> = { readonly [Name in keyof T]: T[Name] } & {};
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
): Kind<Joined<WrittenRecord<Required, Optional>>, Joined<FilledRecord<Required, Optional>>, ''> {
  const fields = Object.entries<AnyKind & { readonly otherwise?: unknown }>({ ...required, ...optional });
  const schema = {
    type: 'object',
    properties: Object.fromEntries(fields.map(([name, field]) => [name, field.schema])),
    required: Object.keys(required),
    additionalProperties: false,
  };
  return kind(schema, (written) => {
    const values: Readonly<Record<string, unknown>> = written;
    const filled = fields.map(([name, { fill, unit, otherwise }]) => {
      const present = values[name] ?? otherwise;
      return [`${name}${unit}`, present === undefined ? undefined : fill(present as never)];
    });
    return Object.fromEntries(filled) as Joined<FilledRecord<Required, Optional>>;
  });
}
