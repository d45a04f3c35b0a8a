import type { Cluster } from '../../balancing/model/cluster.ts';
import type { Plan } from '../../balancing/model/plan.ts';
import { describeOptimizePlan, isCslbStuck } from '../../balancing/optimize-advice.ts';
import { messageOf } from '../../lib/errors.ts';
import { formatTime } from '../../lib/timestamp.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import type { Policy } from '../policy.ts';
import { isEvaluationRequested } from '../requests.ts';
import { digestOf, specDigest } from '../spec-digest.ts';
import type { EvaluationContext } from './evaluation-context.ts';

/** How long advice is reused while every guest stays where it is. */
const MAX_AGE_MS = 3_600_000;
/** The minimum time that advice is reused after guests move. It limits CPU use in a busy cluster. */
const MIN_AGE_MS = 900_000;
/** The retry delay if Optimize has too little data, for example right after the operator starts. */
const UNDECIDED_RETRY_MS = 240_000;

/**
 * If Cslb is stuck, adds advice to the plan that describes what Optimize would do. Optimize is far more
 * expensive than Cslb, so the advice is cached and shown with a timestamp
 * (docs/development/decisions/policy-defaults.md).
 *
 * @param planFor Plans exactly as the evaluation of the given policy would.
 */
export async function withStrategyAdvice(
  cycle: EvaluationContext,
  live: LivePlan,
  planFor: (policy: Policy, optimizeContext: EvaluationContext) => Promise<LivePlan>,
): Promise<LivePlan> {
  if (!isCslbStuck(live.plan) || live.coolingUntil !== undefined) return live;
  const { memory, clock, signal } = cycle;
  const policy = cycle.record.policy;
  const now = clock.monotonic();
  const subject = { specDigest: specDigest(policy.spec), placementDigest: placementDigest(live.cluster) };
  const advised = (advice: string): LivePlan => ({ ...live, plan: { ...live.plan, advice } });
  const cached = memory.strategyAdvice;
  if (cached?.specDigest === subject.specDigest && !isEvaluationRequested(policy)) {
    const ageMs = now - cached.monotonicTime;
    const isOutdated = cached.placementDigest !== subject.placementDigest && ageMs >= MIN_AGE_MS;
    if (ageMs < cached.maxAgeMs && !isOutdated) return advised(`As of ${cached.time}, ${cached.message}`);
  }
  const remember = (message: string, maxAgeMs: number) => {
    const time = formatTime(clock.now());
    memory.strategyAdvice = { ...subject, message, time, monotonicTime: now, maxAgeMs };
    return advised(message);
  };
  try {
    // Copy the carried-over examinations, because planning overwrites them and the next Cslb plan needs them.
    const optimizeContext = { ...cycle, memory: { ...memory, examinations: new Map(memory.examinations) } };
    const { plan } = await planFor(
      { ...policy, spec: { ...policy.spec, strategy: 'Optimize' } },
      optimizeContext,
    );
    return remember(describeOptimizePlan(plan, live.settings.terms), maxAgeMsOf(plan));
  } catch (error) {
    // Cache the failure before rethrowing. Otherwise a comparison that times out would also fail the next
    // reconcile.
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
