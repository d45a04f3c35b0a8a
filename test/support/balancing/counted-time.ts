import type { TimeCheck } from '../../../src/balancing/optimize/state/deadlines.ts';

/** How often a search looks at the clock within the planning timeout, on an ordinary server. */
export const ORDINARY_LOOKS = 85_000;

/** Returns a planning timeout that passes after this many looks at it, however fast the machine is. */
export function timeoutAfter(maxLooks: number): TimeCheck {
  let looks = 0;
  return (fraction = 1) => {
    looks += 1;
    return looks > fraction * maxLooks;
  };
}

/** Returns a planning timeout that never passes. It throws if the search does not end by itself. */
export function noTimeout(): TimeCheck {
  const isEndless = timeoutAfter(10 * ORDINARY_LOOKS);
  return () => {
    if (isEndless()) throw new Error('The search does not end.');
    return false;
  };
}
