import type { Cluster } from '../../balancing/model/cluster.ts';
import type { Impasse } from '../../balancing/model/impasse.ts';
import type { BalanceSettings, Plan } from '../../balancing/model/plan.ts';
import { termsOf } from '../../balancing/model/setting-terms.ts';
import type { Clock } from '../../lib/clock.ts';
import { maxBy } from '../../lib/collections.ts';
import type { CandidateRemedy, ExplainedImpasse, StuckPlan } from './candidate.ts';
import { listCandidates } from './candidates.ts';
import { explainDeadEnd } from './dead-end.ts';
import { DECISIVE_LOAD_SHARE, loadShareOf } from './obstacles.ts';
import { listReversals } from './reversals.ts';

/** No further trial plan begins after this time, so that advice does not hold up a large cluster's evaluation. */
const TRIALS_TIMEOUT_MS = 20_000;

/** @param why Why the trial plans have failed, as a phrase. */
export function untriedImpasse(why: string): Impasse {
  return { remedy: `Check the reasons why guests stay, because no remedy could be tried: ${why}.` };
}

interface TrialPlanner {
  readonly clock: Clock;
  makePlan(cluster: Cluster, settings: BalanceSettings): Promise<Plan>;
}

/**
 * Finds the one cause of an exhausted plan. It plans with each candidate remedy in turn, and names the first that
 * makes a difference (docs/development/decisions/one-remedy.md).
 *
 * @param optimize The empty plan of Optimize, if `own` is that of Cslb. Each candidate is then tried with both.
 */
export async function findImpasse(
  own: StuckPlan,
  optimize: StuckPlan | undefined,
  planner: TrialPlanner,
): Promise<Impasse> {
  const { result, cutShort } = own.plan;
  if (cutShort) return { remedy: 'The next evaluation plans again.' };
  if (result.kind === 'Exhausted' && result.isDrainImpossible) return { remedy: 'Change drainNodes.' };
  const deadline = planner.clock.monotonic() + TRIALS_TIMEOUT_MS;
  const wantsMigration =
    optimize?.plan.result.kind === 'Exhausted' || optimize?.plan.cpuSpread === 'NotWorthwhile';
  const strategies = wantsMigration ? [own, optimize] : [own];
  const tryAll = (candidates: readonly CandidateRemedy[]) =>
    tryInTurn(candidates, strategies, planner, deadline);
  const usual = await tryAll(listCandidates(own, optimize?.plan, planner.clock.now()));
  if (usual.kind === 'Decisive') return usual.impasse;
  if (usual.minor) return usual.minor;
  if (usual.kind === 'TimedOut') return TIMED_OUT;
  // A minor remedy is no reason to undo a user's choice.
  const reversal = await tryAll(listReversals(own, usual.lastTrials));
  if (reversal.kind === 'Decisive') return reversal.impasse;
  return reversal.kind === 'TimedOut' ? TIMED_OUT : explainDeadEnd(own, optimize?.plan, usual.lastTrials);
}

const TIMED_OUT = untriedImpasse('planning timed out');

type TrialsOutcome =
  | { readonly kind: 'Decisive'; readonly impasse: Impasse }
  | {
      readonly kind: 'AllTried' | 'TimedOut';
      /** The minor remedy that frees most load. */
      readonly minor: Impasse | undefined;
      /** The last trial plan of each strategy. */
      readonly lastTrials: readonly Plan[];
    };

/**
 * @param strategies The plan of the policy's own strategy comes first.
 * @param deadline A time on the monotonic clock.
 */
async function tryInTurn(
  candidates: readonly CandidateRemedy[],
  strategies: readonly StuckPlan[],
  { clock, makePlan }: TrialPlanner,
  deadline: number,
): Promise<TrialsOutcome> {
  const lastTrials = new Map<StuckPlan, Plan>();
  const minors: { readonly impasse: Impasse; readonly share: number }[] = [];
  const outcome = (kind: 'AllTried' | 'TimedOut') => ({
    kind,
    minor: maxBy(minors, ({ share }) => share)?.impasse,
    lastTrials: [...lastTrials.values()],
  });
  for (const { change, explain } of candidates) {
    for (const stuck of strategies) {
      if (clock.monotonic() > deadline) return outcome('TimedOut');
      // A remedy also helps if its migrations have to wait for another day.
      const { remainingDailyMigrations: _, acceptedCpuSpread: __, ...settings } = stuck.settings;
      const trial = await makePlan(stuck.cluster, change(settings));
      lastTrials.set(stuck, trial);
      const found = firstExplained(trial, explain);
      if (found === undefined && trial.cutShort) return outcome('TimedOut');
      if (found === undefined) continue;
      const { freed, ...explained } = found;
      const impasse = stuck === strategies[0] ? explained : withOptimize(explained, stuck);
      const share = freed ? loadShareOf(freed, stuck.cluster) : 1;
      if (share >= DECISIVE_LOAD_SHARE || isCure(trial)) return { kind: 'Decisive', impasse };
      minors.push({ impasse, share });
      // The policy's own strategy moves a guest, so Optimize must not be called necessary.
      break;
    }
  }
  return outcome('AllTried');
}

/** Whether a plan repairs a rule or a drain, or brings an uneven cluster within its tolerance. */
function isCure({ unmet, imbalance: { value = 0, tolerance }, predicted }: Plan): boolean {
  return unmet.after < unmet.before || (value > tolerance && (predicted.value ?? 0) <= tolerance);
}

/** An exchange may need the change only for its second migration. Later ones are not worth the time. */
const MAX_EXPLAINED_MIGRATIONS = 3;

function firstExplained(
  { migrations, unmet }: Plan,
  explain: CandidateRemedy['explain'],
): ExplainedImpasse | undefined {
  // A broken rule or an unfinished drain matters more than balance.
  if (unmet.before > 0 && unmet.after >= unmet.before) return undefined;
  return migrations.slice(0, MAX_EXPLAINED_MIGRATIONS).map(explain).find(Boolean);
}

function withOptimize({ remedy, ...impasse }: Impasse, { settings }: StuckPlan): Impasse {
  return {
    ...impasse,
    remedy: `${remedy} Cslb would still move nothing, so also ${termsOf(settings).chooseOptimize}.`,
    needsOptimize: true,
  };
}
