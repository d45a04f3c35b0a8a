import { createRandom } from '../../../lib/random.ts';

/** The random number generator and the deadlines of one search. */
export interface Search {
  readonly random: Random;
  /**
   * Whether the search deadline has passed. If so, the best result so far is used and no new search starts.
   */
  isStopped(): boolean;
  /**
   * Whether the planning deadline has passed. If so, the plan includes only the migrations whose execution
   * order has already been decided.
   */
  isOver(): boolean;
}

/** Returns whether the given fraction of the planning timeout has elapsed. `fraction` defaults to 1. */
export type TimeCheck = (fraction?: number) => boolean;

/** The fraction of the planning timeout for searching. The remainder is for ordering the migrations. */
const SEARCH_TIME_FRACTION = 0.8;

/**
 * Creates a search with a fixed seed, so that repeated planning gives the same result.
 *
 * @param isTimeUp The timeout check, which matters for very large clusters. If planning times out, the result
 *   depends on the machine's speed.
 */
export function createSearch(isTimeUp: TimeCheck): Search {
  return {
    random: createRandom(SEED),
    isStopped: () => isTimeUp(SEARCH_TIME_FRACTION),
    isOver: () => isTimeUp(),
  };
}

/** Returns a pseudo-random number in [0, 1). */
export type Random = () => number;

/** The seed is fixed, so that the same cluster always gets the same plan. */
const SEED = 0x9e3779b9;

/** Returns a random integer in [0, count). */
export function randomBelow(count: number, random: Random): number {
  return Math.min(count - 1, Math.floor(random() * count));
}
