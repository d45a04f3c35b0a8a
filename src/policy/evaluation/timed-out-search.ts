import { isAboutTarget } from '../../balancing/model/block.ts';
import type { BalanceSettings, Plan } from '../../balancing/model/plan.ts';
import { hasUrgentNeed } from '../../balancing/model/urgency.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import { digestOf } from '../spec-digest.ts';
import { digestOfSubject, type SearchSubject } from './accepted-spread.ts';

/** Remembers that a search has timed out without a migration, so that it is not repeated at every interval. */

const REST_MS = 3_600_000;
/** The rest is shorter while a node is full or short of CPU, a rule is broken or a drain is unfinished. */
const URGENT_REST_MS = 900_000;
/** The rest ends once a node's memory usage has changed by this fraction of its memory. */
const MEMORY_DRIFT = 0.02;
/** It also ends once a spread has widened by this much. */
const SPREAD_DRIFT = 0.05;

interface TimedOutSearch extends Pick<LivePlan, 'coolingUntil'>, Pick<Plan, 'nodes' | 'imbalance'> {
  readonly subject: string;
  readonly findings: string;
  /** When the rest ends at the latest, on the monotonic clock. */
  readonly restsUntil: number;
}

export interface TimeoutCache {
  timedOutSearch?: TimedOutSearch | undefined;
}

/**
 * Makes a plan, and leaves out the search if it has recently timed out on much the same cluster. The plan has the
 * present loads either way.
 *
 * @param isRequested Whether a user has asked for this plan, which always searches.
 */
export async function planUnlessTimedOut(
  cache: TimeoutCache,
  subject: SearchSubject,
  isRequested: boolean,
  planWith: (settings: Pick<BalanceSettings, 'skipsTimedOutSearch'>) => Promise<LivePlan>,
): Promise<LivePlan> {
  const earlier = isRequested ? undefined : cache.timedOutSearch;
  if (earlier && subject.monotonicTime < earlier.restsUntil && earlier.subject === digestOfSubject(subject)) {
    const assessed = await planWith({ skipsTimedOutSearch: true });
    if (isUnchanged(earlier, assessed.plan)) return { ...assessed, coolingUntil: earlier.coolingUntil };
  }
  const live = await planWith({});
  cache.timedOutSearch = mayRest(live) ? recordOf(live, subject) : undefined;
  return live;
}

/** Whether the search has timed out with nothing to show. The relief after an unfinished exchange never rests. */
function mayRest({ plan, settings }: LivePlan): boolean {
  const isEmpty = plan.migrations.length === 0 && plan.postponed === undefined;
  return plan.strategy === 'Optimize' && plan.cutShort && isEmpty && settings.halfwayGuests === undefined;
}

function recordOf({ plan, coolingUntil }: LivePlan, subject: SearchSubject): TimedOutSearch {
  const isUrgent = hasUrgentNeed(plan) || plan.unrelievedNodes !== undefined;
  return {
    subject: digestOfSubject(subject),
    findings: findingsDigest(plan),
    nodes: plan.nodes,
    imbalance: plan.imbalance,
    coolingUntil,
    restsUntil: subject.monotonicTime + (isUrgent ? URGENT_REST_MS : REST_MS),
  };
}

function isUnchanged(earlier: TimedOutSearch, plan: Plan): boolean {
  const hasDrifted = plan.nodes.some(
    ({ memoryUsedShare = 0 }, at) =>
      Math.abs(memoryUsedShare - (earlier.nodes[at]?.memoryUsedShare ?? 0)) > MEMORY_DRIFT,
  );
  const hasWidened = plan.imbalance.resources.some(
    ({ spread }, at) => spread > (earlier.imbalance.resources[at]?.spread ?? 0) + SPREAD_DRIFT,
  );
  return !hasDrifted && !hasWidened && earlier.findings === findingsDigest(plan);
}

/** Returns a digest of what the cluster needs and of the guests that may not move. Neither depends on a search. */
function findingsDigest({ result, unmet, fullNodes, unrelievedNodes, skipped }: Plan): string {
  const blocked = skipped.filter(({ block }) => block !== 'NoGain' && !isAboutTarget(block));
  return digestOf([
    [result.kind, unmet.before, unrelievedNodes],
    fullNodes.map(({ name }) => name),
    blocked.map(({ vmid }) => vmid),
  ]);
}
