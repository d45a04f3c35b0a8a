import { partitionGuests } from '../../balancing/constraints/movable-guests.ts';
import type { Cluster, Guest } from '../../balancing/model/cluster.ts';
import { onlyRepairs } from '../../balancing/model/goals.ts';
import { byVmid } from '../../balancing/model/order.ts';
import type { BalanceSettings, Plan } from '../../balancing/model/plan.ts';
import { indexCluster } from '../../balancing/rules/cluster-index.ts';
import { descending } from '../../lib/collections.ts';

/** Fewer refuting guests than this may be exceptions, and say nothing about the others. */
const MIN_REFUTING_GUESTS = 6;
/** How many guests are read ahead for each guest read so far, if every planned guest has refuted its plan. */
const MAX_GROWTH = 8;

/** The numbers of guests that have been read for one plan. */
export interface ReadingTally {
  /** The guests that a search wanted to move. */
  readonly planned: number;
  /** The planned guests whose configuration made another search necessary. */
  readonly refuting: number;
  readonly readAhead: number;
}

/**
 * Returns the guests to examine before the search that replaces a refuted plan, the likeliest to move first. A search
 * costs as much as reading dozens of guests (docs/development/decisions/guest-cache.md#reading-ahead).
 */
export function guestsToReadAhead(
  refutedPlan: Plan,
  cluster: Cluster,
  settings: BalanceSettings,
  { planned, refuting, readAhead }: ReadingTally,
): readonly Guest[] {
  if (refuting < MIN_REFUTING_GUESTS) return [];
  // The fourth power keeps the count low unless most guests refute their plan.
  const count = Math.floor((planned + readAhead) * MAX_GROWTH * (refuting / planned) ** 4);
  const sources = new Set(refutedPlan.migrations.map(({ source }) => source));
  const memoryShares = new Map(refutedPlan.nodes.map(({ name, memoryUsedShare }) => [name, memoryUsedShare]));
  const unreadGuests = cluster.guests.filter(
    ({ node, examination }) => !examination && (sources.has(node) || !onlyRepairs(settings)),
  );
  return partitionGuests(indexCluster(cluster, settings), undefined, unreadGuests)
    .movable.toSorted(byVmid)
    .sort(descending(({ node }) => Number(sources.has(node)) + (memoryShares.get(node) ?? 0)))
    .slice(0, count);
}
