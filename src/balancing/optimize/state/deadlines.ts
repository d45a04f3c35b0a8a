/** The limits of a search. If a deadline passes, the result depends on the machine's speed. */
export interface Deadlines {
  /**
   * Whether the search deadline has passed. If so, the best result so far is used and no new search starts.
   */
  isStopped(): boolean;
  /**
   * Whether the planning deadline has passed. If so, the plan includes only the migrations whose execution
   * order has already been decided.
   */
  isOver(): boolean;
  readonly effort: AnnealingEffort;
}

/** Counts the random changes that simulated annealing has tried. All searches for one plan add to the same count. */
export interface AnnealingEffort {
  changes: number;
}

/** Returns whether the given fraction of the planning timeout has elapsed. `fraction` defaults to 1. */
export type TimeCheck = (fraction?: number) => boolean;

/** The fraction of the planning timeout for searching. The remainder is for ordering the migrations. */
const SEARCH_TIME_FRACTION = 0.8;

export function deadlinesOf(isTimeUp: TimeCheck, effort: AnnealingEffort = { changes: 0 }): Deadlines {
  return { isStopped: () => isTimeUp(SEARCH_TIME_FRACTION), isOver: () => isTimeUp(), effort };
}
