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

/** How long the result of `withStrategyAdvice` is cached if no guest moves. */
const MAX_AGE_MS = 3_600_000;
/** How long the advice is cached even if guests move. This limits CPU use in a busy cluster. */
const MIN_AGE_MS = 900_000;
/**
 * How soon to retry if the Optimize strategy had too little data, as happens right after operator startup.
 */
const UNDECIDED_RETRY_MS = 240_000;

/**
 * If the Cslb strategy finds no useful migration, adds advice that describes what the Optimize strategy would
 * do. Optimize needs far more CPU time than Cslb, so the advice is cached and shown with a timestamp
 * (docs/development/decisions/policy-defaults.md).
 *
 * @param planFor Makes a plan for the given policy, in the same way as a regular evaluation.
 */
export async function withStrategyAdvice(
  context: EvaluationContext,
  live: LivePlan,
  planFor: (policy: Policy, optimizeContext: EvaluationContext) => Promise<LivePlan>,
): Promise<LivePlan> {
  if (!isCslbStuck(live.plan) || live.coolingUntil !== undefined) return live;
  const { memory, clock, signal } = context;
  const policy = context.record.policy;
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
    // Give Optimize its own copy of `memory.examinations`. Planning overwrites that map, and the next Cslb
    // plan needs the original contents.
    const optimizeContext = { ...context, memory: { ...memory, examinations: new Map(memory.examinations) } };
    const { plan } = await planFor(
      { ...policy, spec: { ...policy.spec, strategy: 'Optimize' } },
      optimizeContext,
    );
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
