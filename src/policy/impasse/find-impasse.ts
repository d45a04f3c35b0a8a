import { findReliefs } from '../../balancing/diagnostics/relief.ts';
import type { Cluster } from '../../balancing/model/cluster.ts';
import type { Impasse } from '../../balancing/model/impasse.ts';
import type { BalanceSettings, Plan } from '../../balancing/model/plan.ts';
import { hasUrgentNeed } from '../../balancing/model/urgency.ts';
import type { Clock } from '../../lib/clock.ts';
import type { CandidateRemedy, StuckPlan } from './candidate.ts';
import { assumeZfsCache, listCandidates } from './candidates.ts';
import { explainDeadEnd } from './dead-end.ts';
import { listReversals } from './reversals.ts';
import { bestRemedy, isDecisive, weighOptimize, weighTrial, withRemedy } from './weigh-remedies.ts';

/** No further trial plan begins after this time, so that advice does not hold up a large cluster's evaluation. */
const TRIALS_TIMEOUT_MS = 20_000;

/** @param why Why the trial plans have failed, as a phrase. */
export function untriedImpasse(why: string): Impasse {
  return {
    remedy: `Check the reasons why guests stay, because no remedy could be tried: ${why}.`,
    isUntried: true,
  };
}

interface TrialPlanner {
  readonly clock: Clock;
  compute(cluster: Cluster, settings: BalanceSettings): Promise<Plan>;
}

/**
 * Finds the one cause of an exhausted plan. It plans with each candidate remedy in turn, and names the first that
 * makes a difference (docs/development/decisions/advice.md#one-remedy).
 *
 * @param optimize The plan of Optimize, if `ownPlan` is that of Cslb. Each candidate is then tried with both.
 */
export async function findImpasse(
  ownPlan: StuckPlan,
  optimize: StuckPlan | undefined,
  { clock, compute }: TrialPlanner,
): Promise<Impasse> {
  const { result, cutShort } = ownPlan.plan;
  if (cutShort) {
    const wayOut = hasUrgentNeed(ownPlan.plan)
      ? ''
      : ' If that repeats, raise the tolerance above the imbalance.';
    return { remedy: `A policy searches again hourly, or after a change.${wayOut}`, isUntried: true };
  }
  if (result.kind === 'Exhausted' && result.isDrainImpossible)
    return {
      cause: `The policy cannot finish its drain, because ${result.reason}.`,
      remedy: 'Change drainNodes.',
    };
  const deadline = clock.monotonic() + TRIALS_TIMEOUT_MS;
  const isOptimizeDone =
    optimize?.plan.result.kind === 'Balanced' && optimize.plan.cpuSpread !== 'NotWorthwhile';
  const stuckPlans =
    !optimize || isOptimizeDone || optimize.plan.result.kind === 'Undecided'
      ? [ownPlan]
      : [ownPlan, optimize];
  const lastTrials = new Map<StuckPlan, Plan>();
  let remedies = withRemedy([], optimize && weighOptimize(optimize));

  /** Returns the impasse once a remedy is decisive, or the time is up. */
  async function tryInTurn(groups: readonly (readonly CandidateRemedy[])[]): Promise<Impasse | undefined> {
    const attempts = groups.flatMap((group) =>
      stuckPlans.flatMap((stuckPlan) => group.map((candidate) => ({ stuckPlan, candidate }))),
    );
    // If the policy's own strategy brings relief, Optimize must not be called necessary.
    const withoutRelief = new Set<CandidateRemedy>();
    const fallenShort = new Set<CandidateRemedy>();
    for (const { stuckPlan, candidate } of attempts) {
      if (fallenShort.has(candidate)) continue;
      if (clock.monotonic() > deadline) return bestRemedy(remedies) ?? TIMED_OUT;
      const { change, explain, ifBalanced } = candidate;
      // A trial always searches, and ignores the daily limit, because a remedy also helps if it waits for another day.
      const {
        remainingDailyMigrations: _,
        acceptedCpuSpread: __,
        skipsSearch: ___,
        ...settings
      } = stuckPlan.settings;
      const trial = await compute(stuckPlan.cluster, change(settings));
      if (ifBalanced && stuckPlan === ownPlan && trial.result.kind === 'Balanced') return ifBalanced;
      lastTrials.set(stuckPlan, trial);
      const remedy = weighTrial(trial, stuckPlan, { explain, needsOptimize: withoutRelief.has(candidate) });
      remedies = withRemedy(remedies, remedy);
      if (remedies.some(isDecisive) || trial.cutShort) return bestRemedy(remedies) ?? TIMED_OUT;
      if (remedy?.fallsShort) fallenShort.add(candidate);
      if (findReliefs({ ...stuckPlan, plan: trial }).length === 0) withoutRelief.add(candidate);
    }
    return undefined;
  }

  const impasse = await tryInTurn(listCandidates(ownPlan, optimize?.plan, clock.now()));
  if (impasse) return impasse;
  // The last candidate frees every guest that is not excluded, so its trials show what is left without any obstacle.
  const freedPlans = [...lastTrials.values()];
  const lastResorts = [...assumeZfsCache(ownPlan, freedPlans), ...listReversals(ownPlan, freedPlans)];
  return (
    (await tryInTurn(lastResorts.map((candidate) => [candidate]))) ??
    bestRemedy(remedies) ??
    explainDeadEnd(ownPlan, optimize?.plan, freedPlans)
  );
}

const TIMED_OUT = untriedImpasse('planning timed out');
