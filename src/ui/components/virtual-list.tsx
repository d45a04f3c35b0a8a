import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';

interface VirtualListProps<T> {
  readonly items: readonly T[];
  readonly label: string;
  /** The height of each item, in pixels. */
  readonly height: number;
  readonly children: (item: T) => ComponentChildren;
}

/** The number of items that are visible without scrolling. */
const VISIBLE_ITEMS = 7;
const OVERSCAN_ITEMS = 6;

/** A virtualized list, which renders only the items near the visible range. */
export function VirtualList<T>({ items, label, height, children }: VirtualListProps<T>) {
  const [top, setTop] = useState(0);
  const first = Math.max(
    0,
    Math.min(items.length - VISIBLE_ITEMS, Math.floor(top / height)) - OVERSCAN_ITEMS,
  );
  const shown = items.slice(first, first + VISIBLE_ITEMS + 2 * OVERSCAN_ITEMS);
  return (
    <div
      class="long-list"
      style={{ maxHeight: `${VISIBLE_ITEMS * height}px` }}
      onScroll={({ currentTarget }) => setTop(currentTarget.scrollTop)}
    >
      <ul
        aria-label={label}
        style={{ height: `${items.length * height}px`, paddingTop: `${first * height}px` }}
      >
        {shown.map((item, index) => (
          <li
            key={`${first + index}`}
            aria-setsize={items.length}
            aria-posinset={first + index + 1}
            style={{ height: `${height}px` }}
          >
            {children(item)}
          </li>
        ))}
      </ul>
    </div>
  );
}
