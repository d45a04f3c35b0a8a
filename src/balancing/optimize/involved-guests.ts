import type { Guest } from '../model/cluster.ts';
import { isDrained } from '../model/exclusions.ts';
import { onlyRepairs } from '../model/goals.ts';
import type { ClusterIndex } from '../rules/cluster-index.ts';
import type { Assignment } from './state/assignment.ts';
import { isOverfilledInSum } from './state/full-nodes.ts';
import { scoreOf } from './state/objective.ts';

/**
 * A maintenance makes a few plans for every node, so each must be cheap in a large cluster. It first tries a
 * greedy plan for the guests that a drain or a rule concerns, and searches among all guests only if that falls
 * short (docs/development/decisions/optimize-search.md).
 */

/** The cluster size (nodes × guests) up to which a search among all guests is cheap enough. */
const MAX_SMALL_CLUSTER = 5_000;

/** Returns the guests for the first attempt, or undefined if the plan has to consider all guests at once. */
export function involvedGuests(index: ClusterIndex): readonly Guest[] | undefined {
  const { cluster, settings, placementRules } = index;
  if (!onlyRepairs(settings) || cluster.nodes.length * cluster.guests.length <= MAX_SMALL_CLUSTER)
    return undefined;
  const drained = new Set(
    cluster.nodes.map(({ name }) => name).filter((name) => isDrained(name, settings.placement)),
  );
  const named = new Set(placementRules.flatMap(({ vmids }) => vmids));
  return cluster.guests.filter(
    ({ vmid, node }) => drained.has(node) || named.has(vmid) || index.hasRules(vmid),
  );
}

/** Whether moving other guests as well could empty a node, repair a rule or end an overfill that `end` leaves. */
export function needsOtherGuests(end: Assignment): boolean {
  const { unmet, unpreferred, overfull } = scoreOf(end);
  return unmet + unpreferred > 0 || (overfull > 0 && !isOverfilledInSum(end));
}
