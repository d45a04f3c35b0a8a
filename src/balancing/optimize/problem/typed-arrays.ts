/**
 * A typed array that is indexed by node or by unit (a group of guests that migrate together). If the array
 * has a value for each resource, the index is `node * resources.length + resource`.
 */
export type NumberArray = Float64Array | Int16Array;

/** Returns the element at the index, or 0 if the index is out of range. */
export function at(values: NumberArray, index: number): number {
  return values[index] ?? 0;
}

/** Interleaves one array per resource into a single array. */
export function interleaved(columns: readonly Float64Array[]): Float64Array {
  const length = columns[0]?.length ?? 0;
  const values = new Float64Array(length * columns.length);
  columns.forEach((column, resource) => {
    column.forEach((value, row) => {
      values[row * columns.length + resource] = value;
    });
  });
  return values;
}

/** Extracts one resource's values from an interleaved array. */
export function columnOf(values: Float64Array, resource: number, resources: number): Float64Array {
  return values.filter((_, index) => index % resources === resource);
}
