import { isAboutTarget } from '../../balancing/model/block.ts';
import type { BalanceSettings, Plan } from '../../balancing/model/plan.ts';
import { hasUrgentNeed, unrelievedOf } from '../../balancing/model/urgency.ts';
import { withPresentPredictions } from '../../balancing/prediction/present-predictions.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import { digestOf } from '../spec-digest.ts';
import { windowState } from '../windows.ts';
import { digestOfSubject, type SearchSubject } from './accepted-spread.ts';

/** Remembers that a search has timed out, or has found no relief for Cslb, so that it is not repeated at every interval. */

/** For how long a search "rests", which means that plans leave it out. */
const REST_MS = 3_600_000;
/**
 * The rest is shorter if the search has found migrations, and while a node is full or short of CPU, a rule is broken or
 * a drain is unfinished.
 */
const SHORT_REST_MS = 900_000;
/** The rest ends once a node's memory usage has changed by this fraction of its memory. */
const MEMORY_DRIFT = 0.02;
/** It also ends once a spread has widened by this much, or narrowed if the search has found migrations. */
const SPREAD_DRIFT = 0.05;

/** What a plan is made for. Each purpose has another input or output, and so a record of its own. */
type SearchPurpose = 'Proposal' | 'AllTargets' | 'Loads';

interface RestingSearch extends Pick<LivePlan, 'plan' | 'coolingUntil'> {
  readonly subjectDigest: string;
  readonly obstacles: string;
  /** When the rest ends at the latest, on the monotonic clock. */
  readonly restsUntil: number;
}

export interface RestCache {
  restingSearches?: Partial<Record<SearchPurpose, RestingSearch | undefined>>;
}

interface SearchRequest extends SearchSubject {
  readonly purpose: SearchPurpose;
  /** Whether a user has asked for this plan, which always searches. */
  readonly isRequested: boolean;
  /** The time on the operator's clock. */
  readonly now: number;
}

/**
 * Makes a plan, and leaves out the search if it has recently been in vain on much the same cluster. The plan has
 * the present loads either way.
 */
export async function planUnlessResting(
  cache: RestCache,
  request: SearchRequest,
  planWith: (settings: Pick<BalanceSettings, 'skipsSearch'>) => Promise<LivePlan>,
): Promise<LivePlan> {
  const lastSearch = cache.restingSearches?.[request.purpose];
  if (lastSearch && isResting(lastSearch, request)) {
    const livePlan = await planWith({ skipsSearch: true });
    if (isClusterUnchanged(lastSearch, livePlan)) {
      const plan = hasFoundMoves(lastSearch.plan) ? withLoadsOf(livePlan, lastSearch.plan) : livePlan.plan;
      return { ...livePlan, plan, coolingUntil: lastSearch.coolingUntil };
    }
  }
  const livePlan = await planWith({});
  const newRest = mayRest(livePlan) ? restAfter(livePlan, request) : undefined;
  cache.restingSearches = { ...cache.restingSearches, [request.purpose]: newRest };
  return livePlan;
}

/** The relief after an unfinished exchange never rests, and neither does a search without the guests that await a backup. */
function mayRest({ plan, settings, awaitedBackup }: LivePlan): boolean {
  const isFruitless =
    plan.relief !== undefined && plan.relief.result.kind !== 'Imbalanced' && plan.migrations.length === 0;
  const hasTimedOut = plan.cutShort && (plan.strategy === 'Optimize' || plan.relief !== undefined);
  return (isFruitless || hasTimedOut) && settings.halfwayGuests === undefined && !awaitedBackup;
}

function isResting(search: RestingSearch, request: SearchRequest): boolean {
  if (request.isRequested || request.monotonicTime >= search.restsUntil) return false;
  if (search.plan.migrations.length > 0 && mayStart(request)) return false;
  return search.subjectDigest === digestOfSubject(request);
}

/** Whether the plan's migrations could start now. An approved plan is read from the status instead. */
function mayStart({ purpose, spec, now }: SearchRequest): boolean {
  if (purpose !== 'Proposal' || spec.mode !== 'Automatic' || spec.suspend) return false;
  return windowState(spec.windows, now).kind !== 'Closed';
}

/** Whether the search has found migrations, even if the plan leaves them out. */
function hasFoundMoves({ result, migrations, postponed }: Plan): boolean {
  return result.kind === 'Imbalanced' || migrations.length > 0 || postponed !== undefined;
}

function restAfter(livePlan: LivePlan, subject: SearchSubject): RestingSearch {
  const { plan, coolingUntil } = livePlan;
  const search = searchOf(plan);
  const isShortRest =
    hasFoundMoves(plan) ||
    hasUrgentNeed(plan) ||
    search.fullNodes.length + unrelievedOf('cpu', search).length > 0;
  return {
    plan,
    coolingUntil,
    subjectDigest: digestOfSubject(subject),
    obstacles: obstaclesDigest(livePlan),
    restsUntil: subject.monotonicTime + (isShortRest ? SHORT_REST_MS : REST_MS),
  };
}

function isClusterUnchanged({ plan: earlierPlan, obstacles }: RestingSearch, livePlan: LivePlan): boolean {
  const { plan } = livePlan;
  const hasDrifted = plan.nodes.some(
    ({ memoryUsedShare = 0 }, at) =>
      Math.abs(memoryUsedShare - (earlierPlan.nodes[at]?.memoryUsedShare ?? 0)) > MEMORY_DRIFT,
  );
  if (hasDrifted || obstacles !== obstaclesDigest(livePlan)) return false;
  // Cslb may have a move of its own again, or no longer need relief.
  if (earlierPlan.relief && !plan.relief) return false;
  const widenings = searchOf(plan).imbalance.resources.map(
    ({ spread }, at) => spread - (searchOf(earlierPlan).imbalance.resources[at]?.spread ?? 0),
  );
  if (hasFoundMoves(earlierPlan)) return widenings.every((widening) => Math.abs(widening) <= SPREAD_DRIFT);
  return (
    widenings.every((widening) => widening <= SPREAD_DRIFT) && needsDigest(earlierPlan) === needsDigest(plan)
  );
}

/** Returns the findings of Optimize, whose search is the one that rests. */
function searchOf(plan: Plan) {
  return plan.relief ?? plan;
}

/** Returns a digest of what keeps guests from moving, and of how many must move. Neither depends on a search. */
function obstaclesDigest({ plan: { result, unmet, skipped }, settings }: LivePlan): string {
  const blockedGuests = skipped.filter(({ block }) => block !== 'NoGain' && !isAboutTarget(block));
  return digestOf([
    [result.kind === 'Undecided', unmet.before, settings.remainingDailyMigrations],
    blockedGuests.map(({ vmid }) => vmid),
  ]);
}

/** Returns a digest of what a plan without migrations says that the cluster needs. */
function needsDigest(plan: Plan): string {
  const search = searchOf(plan);
  return digestOf([
    search.result.kind,
    unrelievedOf('cpu', search),
    search.fullNodes.map(({ name }) => name),
  ]);
}

/** Returns the earlier plan with what has been measured since, and with the predictions that follow from that. */
function withLoadsOf(livePlan: LivePlan, earlierPlan: Plan): Plan {
  const { imbalance, nodes, nodeLoss } = livePlan.plan;
  const updatedPlan = {
    ...earlierPlan,
    imbalance,
    nodes: nodes.map((node) => {
      const earlierNode = earlierPlan.nodes.find(({ name }) => name === node.name);
      return earlierNode?.planned ? { ...node, role: earlierNode.role } : node;
    }),
    ...(nodeLoss && { nodeLoss }),
  };
  return withPresentPredictions(updatedPlan, livePlan);
}
