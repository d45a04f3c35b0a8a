import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';

interface LongListProps<T> {
  readonly items: readonly T[];
  readonly label: string;
  /** The height of each item, in pixels. */
  readonly height: number;
  readonly children: (item: T) => ComponentChildren;
}

/** The number of items that are visible without scrolling. */
const VISIBLE = 7;
const AHEAD = 6;

/** A virtualized list, which renders only the items near the visible range. */
export function LongList<T>({ items, label, height, children }: LongListProps<T>) {
  const [top, setTop] = useState(0);
  const first = Math.max(0, Math.min(items.length - VISIBLE, Math.floor(top / height)) - AHEAD);
  const shown = items.slice(first, first + VISIBLE + 2 * AHEAD);
  return (
    <div
      class="long-list"
      style={{ maxHeight: `${VISIBLE * height}px` }}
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
