import type { BalancePolicySpec } from '../../api/generated/balance-policy.ts';
import type { Cluster } from '../../balancing/model/cluster.ts';
import type { Plan } from '../../balancing/model/plan.ts';
import { describeOptimizePlan, isCslbStuck } from '../../balancing/optimize-advice.ts';
import { messageOf } from '../../lib/errors.ts';
import { formatTime } from '../../lib/timestamp.ts';
import type { LivePlan, Planning } from '../../migrations/plan/plan-migrations.ts';
import { digestOf, specDigest } from '../spec-digest.ts';

/** How long the result of `withStrategyAdvice` is cached if no guest moves. */
const MAX_AGE_MS = 3_600_000;
/** How long the advice is cached even if guests move. This limits CPU use in a busy cluster. */
const MIN_AGE_MS = 900_000;
/**
 * How soon to retry if the Optimize strategy had too little data, as happens right after operator startup.
 */
const UNDECIDED_RETRY_MS = 240_000;

/** Keeps the advice between evaluations. */
export interface AdviceCache {
  strategyAdvice?: {
    readonly message: string;
    readonly specDigest: string;
    readonly placementDigest: string;
    /** When the advice was computed, formatted for use in messages. */
    readonly time: string;
    readonly monotonicTime: number;
    readonly maxAgeMs: number;
  };
}

interface AdviceSources {
  readonly planning: Planning;
  readonly request: { readonly spec: BalancePolicySpec; readonly isRequested: boolean };
  readonly cache: AdviceCache;
  /** Makes a plan for another spec, in the same way as the advised plan was made. */
  planFor(spec: BalancePolicySpec, planning: Planning): Promise<LivePlan>;
}

/**
 * If the Cslb strategy finds no useful migration, adds advice that describes what the Optimize strategy would
 * do. Optimize needs far more CPU time than Cslb, so the advice is cached and shown with a timestamp
 * (docs/development/decisions/policy-defaults.md).
 */
export async function withStrategyAdvice(
  live: LivePlan,
  { planning, request: { spec, isRequested }, cache, planFor }: AdviceSources,
): Promise<LivePlan> {
  if (!isCslbStuck(live.plan) || live.coolingUntil !== undefined) return live;
  const { budget, clock, signal } = planning;
  const now = clock.monotonic();
  const subject = { specDigest: specDigest(spec), placementDigest: placementDigest(live.cluster) };
  const advised = (advice: string): LivePlan => ({ ...live, plan: { ...live.plan, advice } });
  const cached = cache.strategyAdvice;
  if (cached?.specDigest === subject.specDigest && !isRequested) {
    const ageMs = now - cached.monotonicTime;
    const isOutdated = cached.placementDigest !== subject.placementDigest && ageMs >= MIN_AGE_MS;
    if (ageMs < cached.maxAgeMs && !isOutdated) return advised(`As of ${cached.time}, ${cached.message}`);
  }
  const remember = (message: string, maxAgeMs: number) => {
    const time = formatTime(clock.now());
    cache.strategyAdvice = { ...subject, message, time, monotonicTime: now, maxAgeMs };
    return advised(message);
  };
  try {
    // Give Optimize its own copy of the examinations that are carried over. Planning overwrites that map, and
    // the next Cslb plan needs the original contents.
    const copied = budget === 'Unlimited' ? budget : { ...budget, carriedOver: new Map(budget.carriedOver) };
    const { plan } = await planFor({ ...spec, strategy: 'Optimize' }, { ...planning, budget: copied });
    return remember(describeOptimizePlan(plan, live.settings.terms), maxAgeMsOf(plan));
  } catch (error) {
    // Cache the failure before rethrowing. Otherwise, if planning with Optimize times out, the next reconcile
    // would try it again and time out too.
    const unknown = remember(`Optimize could not be compared: ${messageOf(error)}`, MIN_AGE_MS);
    if (signal.aborted) throw error;
    return unknown;
  }
}

function maxAgeMsOf({ undecided, cpuSpread }: Plan): number {
  if (undecided !== undefined) return UNDECIDED_RETRY_MS;
  return cpuSpread === 'Unknown' ? MIN_AGE_MS : MAX_AGE_MS;
}

function placementDigest({ nodes, guests }: Cluster): string {
  const nodeLines = nodes.map(({ name, availability }) => `${name} ${availability}`);
  const guestLines = guests.map(({ vmid, node, status, tags }) => `${vmid} ${node} ${status} ${tags}`);
  return digestOf([...nodeLines, ...guestLines].sort());
}
