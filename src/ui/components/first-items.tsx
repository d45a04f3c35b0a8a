import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';

interface FirstItemsProps<T> {
  readonly items: readonly T[];
  readonly most: number;
  /** The number of further items that were not sent to the UI. */
  readonly unknown?: number;
  readonly children: (item: T) => ComponentChildren;
}

/** Shows the first items of a list, and a button that reveals the rest. */
export function FirstItems<T>({ items, most, unknown = 0, children }: FirstItemsProps<T>) {
  const [wantsAll, setWantsAll] = useState(false);
  const showsAll = wantsAll || items.length <= most;
  return (
    <>
      <ol>{(showsAll ? items : items.slice(0, most)).map(children)}</ol>
      {!showsAll && (
        <button type="button" class="more" onClick={() => setWantsAll(true)}>
          Show all {items.length}
        </button>
      )}
      {showsAll && unknown > 0 && <p class="said">and {unknown} more</p>}
    </>
  );
}
