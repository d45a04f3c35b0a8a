import { sumBy } from '../../lib/collections.ts';

export interface Rectangle {
  readonly x: number;
  readonly y: number;
  readonly width: number;
  readonly height: number;
}

/**
 * Divides a rectangle into tiles whose areas are proportional to the items' sizes. It splits the items into
 * two groups of similar size, cuts the longer side accordingly, and recurses.
 *
 * @param items Items of positive size, the largest first.
 */
export function layOutTreemap<T extends { readonly bytes: number }>(
  items: readonly T[],
  area: Rectangle,
): readonly (Rectangle & { readonly item: T })[] {
  if (items.length <= 1) return items.map((item) => ({ ...area, item }));
  const total = sumBy(items, ({ bytes }) => bytes);
  let count = 0;
  let taken = 0;
  for (const { bytes } of items) {
    if (taken + bytes / 2 > total / 2) break;
    count += 1;
    taken += bytes;
  }
  const [start, side] = area.width >= area.height ? (['x', 'width'] as const) : (['y', 'height'] as const);
  const cut = (area[side] * taken) / total;
  return [
    ...layOutTreemap(items.slice(0, count), { ...area, [side]: cut }),
    ...layOutTreemap(items.slice(count), { ...area, [start]: area[start] + cut, [side]: area[side] - cut }),
  ];
}
