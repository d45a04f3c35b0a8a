/**
 * Returns the element at the index, or 0 if the index is out of range. The functions that annealing calls for each
 * random change index their arrays themselves, which makes a search about a fifth faster.
 */
export function at(values: Float64Array | Int16Array, index: number): number {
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
