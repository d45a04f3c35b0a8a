/** The paths of all fields of a spec that hold a value, such as `migration.concurrency.total`. */
export type FieldPath<T> = {
  [K in keyof T & string]-?: Item<NonNullable<T[K]>> extends object
    ? `${K}.${FieldPath<Item<NonNullable<T[K]>>>}`
    : K;
}[keyof T & string];

type Item<T> = T extends readonly (infer Each)[] ? Each : T;

/** Returns `base` with the fields of `change`. Objects are merged, and a list replaces a list. */
export function merged(base: object, change: object): object {
  const isMap = (value: unknown): value is object => typeof value === 'object' && !Array.isArray(value);
  const fields = Object.entries(change).map(([name, value]) => {
    const known: unknown = Reflect.get(base, name);
    return [name, isMap(known) && isMap(value) ? merged(known, value) : value];
  });
  return { ...base, ...Object.fromEntries(fields) };
}
