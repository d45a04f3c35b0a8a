/**
 * A typed array of the search, indexed by node or by unit. If it has a value for each resource, the index is
 * `node * resources.length + resource`.
 */
export type Figures = Float64Array | Int16Array;

/** Returns the element at the index, or 0 if the index is out of range. */
export function at(figures: Figures, index: number): number {
  return figures[index] ?? 0;
}

/** Interleaves one array per resource into a single array. */
export function interleaved(columns: readonly Float64Array[]): Float64Array {
  const length = columns[0]?.length ?? 0;
  const figures = new Float64Array(length * columns.length);
  columns.forEach((column, resource) => {
    column.forEach((value, row) => {
      figures[row * columns.length + resource] = value;
    });
  });
  return figures;
}

/** Extracts one resource's values from an interleaved array. */
export function columnOf(figures: Float64Array, resource: number, resources: number): Float64Array {
  return figures.filter((_, index) => index % resources === resource);
}
