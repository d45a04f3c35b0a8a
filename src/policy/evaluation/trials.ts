import type { BalancePolicySpec } from '../../api/generated/balance-policy.ts';
import { visibleTaskBlock } from '../../balancing/constraints/guest-block.ts';
import { whyNotATarget } from '../../balancing/constraints/target-block.ts';
import { findBoundGuests } from '../../balancing/diagnostics/bound-guests.ts';
import { describeOptimizePlan } from '../../balancing/diagnostics/optimize-advice.ts';
import { findReliefs } from '../../balancing/diagnostics/relief.ts';
import { doubtZfsCache } from '../../balancing/diagnostics/unstated-cache.ts';
import { isAboutTarget } from '../../balancing/model/block.ts';
import { onlineNodes, withExaminations } from '../../balancing/model/cluster.ts';
import type { Impasse } from '../../balancing/model/impasse.ts';
import type { Plan } from '../../balancing/model/plan.ts';
import { formatBytes } from '../../lib/bytes.ts';
import { unique } from '../../lib/collections.ts';
import { messageOf } from '../../lib/errors.ts';
import { logIfUnexpected } from '../../lib/logger.ts';
import { asPhrase } from '../../lib/text/sentence.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { commitmentsOnDemand } from '../../migrations/plan/commitments-on-demand.ts';
import { examinationsOf } from '../../migrations/plan/examine-guests.ts';
import type { LivePlan, Planning } from '../../migrations/plan/plan-migrations.ts';
import { withAndWithoutHistory } from '../../migrations/plan/plan-with-history.ts';
import type { PlanRequest } from '../../migrations/plan/planning-input.ts';
import { canBeTolerated } from '../impasse/dead-end.ts';
import { findImpasse, untriedImpasse } from '../impasse/find-impasse.ts';
import { isDecisive, weighOptimize } from '../impasse/weigh-remedies.ts';
import type { Policy } from '../policy.ts';
import { digestOf, placementDigest, specDigest } from '../spec-digest.ts';
import { describeImpasse } from '../status/empty-plan.ts';

/** Makes and caches the trial plans on which advice rests. They need far more CPU time than a plan of Cslb. */

/** How long a comparison is cached if no guest moves. */
const MAX_AGE_MS = 3_600_000;
/**
 * How long an impasse or a doubtful comparison is cached. No trial is repeated sooner because guests have moved, which
 * limits CPU use in a busy cluster.
 */
const SHORT_AGE_MS = 900_000;
/** How soon to retry if the Optimize strategy had too little data, as happens right after operator startup. */
const UNDECIDED_RETRY_MS = 240_000;
/** An impasse is outdated once a node's memory usage has changed by this fraction of its memory. */
const MEMORY_DRIFT = 0.02;

/** What Optimize would do in the place of Cslb. */
interface Comparison {
  /** Sentences, the last without its period. */
  readonly message: string;
  /**
   * `Helps`: choosing Optimize is the remedy. `Accepts`: Optimize finds the cluster balanced. `Failed`: the trial has
   * thrown an error. `Other`: Optimize does no better.
   */
  readonly verdict: 'Helps' | 'Accepts' | 'Failed' | 'Other';
}

interface Trials {
  /** Set under the strategy Cslb. */
  readonly comparison?: Comparison | undefined;
  /** Set if the plan is exhausted, and choosing Optimize is not the best remedy. */
  readonly impasse?: Impasse;
  /** Why the compared plan of Optimize has not searched for an exchange that relieves a node's CPU. */
  readonly untriedExchange?: string | undefined;
  readonly maxAgeMs: number;
}

/** Keeps the trials between evaluations. */
export interface AdviceCache {
  trials?: Trials & {
    readonly impasseDigest: string;
    /** The memory usage of each node, as a fraction. */
    readonly memoryShares: readonly number[];
    readonly specDigest: string;
    readonly placementDigest: string;
    /** When the advice was computed, formatted for use in messages. */
    readonly time: string;
    readonly monotonicTime: number;
  };
}

export interface AdviceSources {
  readonly planning: Planning;
  readonly request: Pick<Policy, 'spec' | 'status'> & Pick<PlanRequest, 'inventory' | 'isRequested'>;
  readonly cache: AdviceCache;
  /** Makes a plan for another spec, in the same way as the advised plan was made. */
  planFor(spec: BalancePolicySpec, planning: Planning): Promise<LivePlan>;
}

/** Returns the trials for a plan. A cached comparison states its time (docs/development/decisions/policy-defaults.md). */
export async function runTrials(livePlan: LivePlan, sources: AdviceSources): Promise<Trials> {
  const { planning, request, cache } = sources;
  const { clock, logger, signal } = planning;
  const fingerprint = {
    specDigest: specDigest(request.spec),
    placementDigest: placementDigest(livePlan.cluster),
    impasseDigest: impasseDigest(livePlan),
    memoryShares: livePlan.plan.nodes.map(({ memoryUsedShare = 0 }) => memoryUsedShare),
    time: formatTime(clock.now()),
    monotonicTime: clock.monotonic(),
  };
  const cachedTrials = cache.trials;
  if (cachedTrials && !request.isRequested && areTrialsCurrent(cachedTrials, fingerprint, livePlan)) {
    const { comparison, time } = cachedTrials;
    return {
      ...cachedTrials,
      comparison: comparison && { ...comparison, message: `As of ${time}, ${comparison.message}` },
    };
  }
  try {
    cache.trials = { ...fingerprint, ...(await planTrials(livePlan, sources)) };
  } catch (error) {
    // Cache the failure before rethrowing. Otherwise, if a trial times out, the next reconcile would try it again and
    // time out too.
    const why = asPhrase(messageOf(error));
    const comparison = { message: `Optimize could not be compared: ${why}`, verdict: 'Failed' } as const;
    cache.trials = { ...fingerprint, comparison, impasse: untriedImpasse(why), maxAgeMs: SHORT_AGE_MS };
    if (signal.aborted) throw error;
    logIfUnexpected(logger, error);
  }
  return cache.trials;
}

type CachedTrials = NonNullable<AdviceCache['trials']>;

function areTrialsCurrent(
  cachedTrials: CachedTrials,
  fingerprint: Omit<CachedTrials, keyof Trials>,
  { cluster }: LivePlan,
): boolean {
  const ageMs = fingerprint.monotonicTime - cachedTrials.monotonicTime;
  if (cachedTrials.specDigest !== fingerprint.specDigest || ageMs >= cachedTrials.maxAgeMs) return false;
  if (cachedTrials.placementDigest !== fingerprint.placementDigest && ageMs >= SHORT_AGE_MS) return false;
  const verdict = cachedTrials.comparison?.verdict;
  // These two verdicts name no remedy that a change of the loads could outdate.
  if (verdict === 'Helps' || verdict === 'Failed') return true;
  // An impasse may name a time that follows from a node's last boot.
  if (onlineNodes(cluster).some(({ uptimeSeconds }) => uptimeSeconds * 1_000 < ageMs)) return false;
  // If the memory usage has changed, a user may have followed the remedy, which must then not be advised again.
  const hasDrifted = fingerprint.memoryShares.some(
    (share, at) => Math.abs(share - (cachedTrials.memoryShares[at] ?? 0)) > MEMORY_DRIFT,
  );
  return cachedTrials.impasseDigest === fingerprint.impasseDigest && !(cachedTrials.impasse && hasDrifted);
}

/** Returns a digest of what an impasse names, without what changes with each sample of the load. */
function impasseDigest({ plan, cluster, settings }: LivePlan): string {
  if (plan.result.kind !== 'Exhausted') return '';
  return digestOf([
    findBoundGuests(cluster, settings),
    unique(plan.skipped.map(({ vmid, block }) => (isAboutTarget(block) ? block : `${vmid} ${block}`))).sort(),
    cluster.guests
      .filter((guest) => guest.lock && visibleTaskBlock(guest))
      .map(({ vmid }) => vmid)
      .sort(),
    onlineNodes(cluster)
      .map((node) => `${node.name} ${whyNotATarget(node, settings)}`)
      .sort(),
    plan.fullNodes.map(({ name }) => name),
    plan.missingMemory,
    plan.saturations?.map(({ node, guest }) => [node, guest]),
    [plan.cutShort, plan.result.gainsTooLittle, canBeTolerated(plan)],
  ]);
}

/** Gives a trial its own copy of the examinations that are carried over, because planning overwrites them. */
export function trialPlanning(planning: Planning): Planning {
  return { ...planning, budget: { ...planning.budget, carriedOver: new Map(planning.budget.carriedOver) } };
}

async function planTrials(livePlan: LivePlan, sources: AdviceSources): Promise<Trials> {
  const { planning, request, planFor } = sources;
  const optimize =
    livePlan.plan.strategy === 'Cslb'
      ? await planFor({ ...request.spec, strategy: 'Optimize' }, trialPlanning(planning))
      : undefined;
  const comparison = optimize && {
    message: describeOptimizePlan(optimize.plan),
    verdict: judgeOptimizePlan(optimize),
  };
  const maxAgeMs = maxAgeMsOf((optimize ?? livePlan).plan);
  const isExhausted = livePlan.plan.result.kind === 'Exhausted';
  // Cslb leaves a drain or a broken rule to Optimize, so the user needs to know what keeps Optimize from it.
  const failsToRepair = optimize?.plan.result.kind === 'Exhausted' && optimize.plan.unmet.before > 0;
  if (!isExhausted && !failsToRepair) return { comparison, maxAgeMs };
  if (comparison?.verdict === 'Helps') {
    const impasse = isExhausted && (await tryStatedZfsCache(livePlan, sources));
    return { comparison, ...(impasse && { impasse }), maxAgeMs };
  }
  const examinedGuests = examinationsOf([...livePlan.cluster.guests, ...(optimize?.cluster.guests ?? [])]);
  const otherGuests = await planning.examineOthers(withExaminations(livePlan.cluster, examinedGuests).guests);
  const examinations = new Map([...examinedGuests, ...otherGuests]);
  const asStuckPlan = ({ plan, settings, clusterWithCooldowns }: LivePlan) => ({
    plan,
    settings,
    cluster: withExaminations(clusterWithCooldowns, examinations),
  });
  const planner = {
    ...planning,
    compute: commitmentsOnDemand(planning, request.inventory).planWithCommittedMemory,
  };
  const shortAgeMs = Math.min(maxAgeMs, SHORT_AGE_MS);
  if (!isExhausted && optimize && comparison) {
    const impasse = await findImpasse(asStuckPlan(optimize), undefined, planner);
    const message = asPhrase(`${comparison.message}. ${describeImpasse({ ...optimize.plan, impasse })}`);
    return { comparison: { ...comparison, message }, maxAgeMs: shortAgeMs };
  }
  const impasse = await findImpasse(
    asStuckPlan(livePlan),
    optimize && asStuckPlan(optimize),
    withAndWithoutHistory(planner),
  );
  return { comparison, impasse, untriedExchange: optimize?.plan.untriedExchange, maxAgeMs: shortAgeMs };
}

/** Returns the advice to state a ZFS cache if that is enough for Cslb. Optimize would balance the same false figures. */
async function tryStatedZfsCache(
  { cluster, settings }: LivePlan,
  { planning, request: { spec }, planFor }: AdviceSources,
): Promise<Impasse | undefined> {
  const cacheDoubt = doubtZfsCache(cluster, settings);
  if (cacheDoubt === undefined) return undefined;
  const load = { ...spec.load, zfsCache: formatBytes(cacheDoubt.mostCacheBytes) };
  const trial = await planFor({ ...spec, load }, trialPlanning(planning));
  const isHelpful = trial.plan.result.kind === 'Balanced' || findReliefs(trial).length > 0;
  return isHelpful ? { remedy: cacheDoubt.advice.join(' '), isCacheDoubt: true } : undefined;
}

function judgeOptimizePlan(optimize: LivePlan): Comparison['verdict'] {
  const remedy = weighOptimize(optimize);
  if (remedy && isDecisive(remedy)) return 'Helps';
  return optimize.plan.result.kind === 'Balanced' ? 'Accepts' : 'Other';
}

function maxAgeMsOf({ result, cpuSpread }: Plan): number {
  if (result.kind === 'Undecided') return UNDECIDED_RETRY_MS;
  return cpuSpread === 'Unknown' ? SHORT_AGE_MS : MAX_AGE_MS;
}
