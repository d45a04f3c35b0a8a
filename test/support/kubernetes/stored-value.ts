const inStore = new WeakSet<object>();

/** Returns an object as stored: without undefined fields, and frozen because all readers share it. */
export function asStored<T>(value: T): T;
export function asStored(value: unknown): unknown {
  if (typeof value !== 'object' || value === null || inStore.has(value)) return value;
  const copy = Array.isArray(value) ? value.map((item) => asStored(item)) : storedFields(value);
  inStore.add(copy);
  return Object.freeze(copy);
}

function storedFields(object: object): object {
  const fields: Record<string, unknown> = {};
  for (const [name, field] of Object.entries(object)) if (field !== undefined) fields[name] = asStored(field);
  return fields;
}
