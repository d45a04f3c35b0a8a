import type { BalancePolicySpec } from '../../api/generated/balance-policy.ts';
import type { Plan } from '../../balancing/model/plan.ts';
import { termsOf } from '../../balancing/model/setting-terms.ts';
import type { StrategyAdvice, StrategyFault } from '../../balancing/model/strategy-advice.ts';
import {
  describeLopsided,
  describeOptimizePlan,
  describeReturns,
  describeStuck,
  isCslbStuck,
  OPTIMIZE_STAYS,
} from '../../balancing/optimize-advice.ts';
import { messageOf } from '../../lib/errors.ts';
import { logIfUnexpected } from '../../lib/logger.ts';
import { asPhrase } from '../../lib/text/sentence.ts';
import { formatTime } from '../../lib/timestamp.ts';
import type { LivePlan, Planning } from '../../migrations/plan/plan-migrations.ts';
import type { PlanRequest } from '../../migrations/plan/planning-input.ts';
import { countReturns } from '../../migrations/record/returns.ts';
import type { Policy } from '../policy.ts';
import { placementDigest, specDigest } from '../spec-digest.ts';

/** How long a comparison is cached if no guest moves. */
const MAX_AGE_MS = 3_600_000;
/** How long the advice is cached even if guests move. This limits CPU use in a busy cluster. */
const MIN_AGE_MS = 900_000;
/** How soon to retry if the Optimize strategy had too little data, as happens right after operator startup. */
const UNDECIDED_RETRY_MS = 240_000;

/** What Optimize would do in the place of Cslb. */
interface Comparison {
  /** Sentences, the last without its period. */
  readonly message: string;
  /** Like `StrategyAdvice.finding`, but without its last period. */
  readonly finding?: string;
  readonly verdict: 'Migrates' | 'Accepts' | 'Other';
}

/** Keeps the advice between evaluations. */
export interface AdviceCache {
  strategyAdvice?: {
    readonly comparison: Comparison;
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
  readonly request: Pick<Policy, 'spec' | 'status'> & Pick<PlanRequest, 'inventory' | 'isRequested'>;
  readonly cache: AdviceCache;
  /** Makes a plan for another spec, in the same way as the advised plan was made. */
  planFor(spec: BalancePolicySpec, planning: Planning): Promise<LivePlan>;
}

/** Returns advice about Optimize if the strategy Cslb has one of the faults of `StrategyFault`. */
export async function adviseStrategy(
  live: LivePlan,
  sources: AdviceSources,
): Promise<StrategyAdvice | undefined> {
  const { plan, settings } = live;
  const { status, inventory } = sources.request;
  const { chooseOptimize } = termsOf(settings);
  const blame = (kind: StrategyFault, finding: string, introduction = ''): StrategyAdvice => ({
    message: `${finding}: ${chooseOptimize}.`,
    fault: { kind, message: `${introduction}${finding}.` },
  });
  // The returns come first, because they outlast the other faults, which come and go with each burst.
  const returns = describeReturns(plan, countReturns(status.history ?? [], inventory.proxmoxTime));
  if (returns !== undefined) return blame('MovesBack', `${returns} ${OPTIMIZE_STAYS}`);
  if (isCslbStuck(plan) && live.coolingUntil === undefined) {
    const { message, finding, verdict } = await compareWithOptimize(live, sources);
    return verdict === 'Migrates'
      ? blame('Stuck', message, 'Cslb finds no migration. ')
      : { message: `${message}.`, ...(finding && { finding: `${finding}.` }) };
  }
  const lopsided = describeLopsided(plan, settings);
  if (lopsided === undefined) return undefined;
  const { message, verdict } = await compareWithOptimize(live, sources);
  if (verdict === 'Accepts') return undefined;
  return verdict === 'Migrates'
    ? blame('Lopsided', `${lopsided} ${message}`)
    : { message: `${lopsided} ${message}.` };
}

/**
 * Makes Optimize's plan. That needs far more CPU time than Cslb, so the result is cached and shown with a timestamp
 * (docs/development/decisions/policy-defaults.md).
 */
async function compareWithOptimize(
  live: LivePlan,
  { planning, request: { spec, isRequested }, cache, planFor }: AdviceSources,
): Promise<Comparison> {
  const { budget, clock, logger, signal } = planning;
  const now = clock.monotonic();
  const subject = { specDigest: specDigest(spec), placementDigest: placementDigest(live.cluster) };
  const cached = cache.strategyAdvice;
  if (cached?.specDigest === subject.specDigest && !isRequested) {
    const ageMs = now - cached.monotonicTime;
    const isOutdated = cached.placementDigest !== subject.placementDigest && ageMs >= MIN_AGE_MS;
    if (ageMs < cached.maxAgeMs && !isOutdated)
      return { ...cached.comparison, message: `As of ${cached.time}, ${cached.comparison.message}` };
  }
  const remember = (comparison: Comparison, maxAgeMs: number) => {
    const time = formatTime(clock.now());
    cache.strategyAdvice = { ...subject, comparison, time, monotonicTime: now, maxAgeMs };
    return comparison;
  };
  try {
    // Give Optimize its own copy of the examinations that are carried over. Planning overwrites that map, and
    // the next Cslb plan needs the original contents.
    const copied = { ...budget, carriedOver: new Map(budget.carriedOver) };
    const { plan } = await planFor({ ...spec, strategy: 'Optimize' }, { ...planning, budget: copied });
    return remember(comparisonWith(plan), maxAgeMsOf(plan));
  } catch (error) {
    // Cache the failure before rethrowing. Otherwise, if planning with Optimize times out, the next reconcile
    // would try it again and time out too.
    const message = `Optimize could not be compared: ${asPhrase(messageOf(error))}`;
    const unknown = remember({ message, verdict: 'Other' }, MIN_AGE_MS);
    if (signal.aborted) throw error;
    logIfUnexpected(logger, error);
    return unknown;
  }
}

function comparisonWith(plan: Plan): Comparison {
  const finding = plan.result.kind === 'Exhausted' ? plan.result.finding : undefined;
  return {
    message: describeOptimizePlan(plan),
    verdict: verdictOf(plan),
    ...(finding && { finding: describeStuck(finding) }),
  };
}

function verdictOf({ migrations, result }: Plan): Comparison['verdict'] {
  if (migrations.length > 0) return 'Migrates';
  return result.kind === 'Balanced' ? 'Accepts' : 'Other';
}

function maxAgeMsOf({ result, cpuSpread }: Plan): number {
  if (result.kind === 'Undecided') return UNDECIDED_RETRY_MS;
  return cpuSpread === 'Unknown' ? MIN_AGE_MS : MAX_AGE_MS;
}
