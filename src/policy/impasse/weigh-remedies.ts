import { describeOptimizePlan } from '../../balancing/diagnostics/optimize-advice.ts';
import {
  busyNodes,
  findReliefs,
  isCure,
  relievedShare,
  relievesFullNode,
} from '../../balancing/diagnostics/relief.ts';
import { isPartialPlan } from '../../balancing/model/forecast.ts';
import type { Impasse } from '../../balancing/model/impasse.ts';
import type { Plan } from '../../balancing/model/plan.ts';
import { termsOf } from '../../balancing/model/setting-terms.ts';
import { descending, maxBy } from '../../lib/collections.ts';
import { type CandidateRemedy, EFFORTS, type RemedyEffort, type StuckPlan } from './candidate.ts';
import { DECISIVE_LOAD_SHARE, loadShareOf } from './obstacles.ts';

/** Decides which of the remedies that bring relief matters most (docs/development/decisions/advice.md#one-remedy). */

/** A remedy with which a trial plan has relieved a busy node, or filled an empty one. */
export interface TriedRemedy {
  readonly impasse: Impasse;
  readonly effort: RemedyEffort;
  /** How many guests of a busy node it frees. */
  readonly freedCount: number;
  /** Those guests' fraction of the load of their node's guests. It is 1 if the remedy ends the impasse altogether. */
  readonly loadShare: number;
  /** Whether it removes a lock that no task holds. */
  readonly removesLock?: boolean;
  /** The imbalance after the trial plan. */
  readonly imbalance?: number;
  /** Set if a part of the permissions misses the tolerance, so that more of them may be the better advice. */
  readonly fallsShort?: boolean;
}

/** An exchange may need the change only for its second migration. Later ones are not worth the time. */
const MAX_EXPLAINED_MIGRATIONS = 3;

/** Returns undefined if the trial plan shows no remedy that is worth naming. */
export function weighTrial(
  trial: Plan,
  stuckPlan: StuckPlan,
  { explain, needsOptimize }: Pick<CandidateRemedy, 'explain'> & { readonly needsOptimize: boolean },
): TriedRemedy | undefined {
  // A broken rule or an unfinished drain matters more than balance.
  if (stuckPlan.plan.unmet.before > 0 && trial.unmet.after >= trial.unmet.before) return undefined;
  const busyNames = busyNodes(stuckPlan);
  const moves =
    stuckPlan.plan.unmet.before > 0 ? trial.migrations : findReliefs({ ...stuckPlan, plan: trial });
  // What Optimize would migrate anyway is not owed to this remedy.
  const reliefs = moves.filter(
    ({ vmid, target }) =>
      !stuckPlan.plan.migrations.some((each) => each.vmid === vmid && each.target === target),
  );
  const roomMoves = trial.migrations.filter(({ source }) => reliefs.some(({ target }) => target === source));
  const explanation = [...reliefs, ...roomMoves]
    .toSorted(descending(({ source }) => Number(busyNames.includes(source))))
    .slice(0, MAX_EXPLAINED_MIGRATIONS)
    .map(explain)
    .find(Boolean);
  if (explanation === undefined) return undefined;
  const { freed, effort = 'Setting', isSideIssue, mustCure, isPartialGrant, ...baseImpasse } = explanation;
  if (mustCure && !isCure(trial)) return undefined;
  const impasse = needsOptimize ? withOptimize(baseImpasse, stuckPlan) : baseImpasse;
  if (freed === undefined)
    return { impasse, effort, freedCount: stuckPlan.cluster.guests.length, loadShare: 1 };
  const freedOnBusy = freed.filter(({ node }) => busyNames.includes(node));
  const loadShare = isCure(trial) ? 1 : loadShareOf(freedOnBusy, stuckPlan.cluster);
  const removesLock = freedOnBusy.some(({ block }) => block === 'Locked');
  const { value: imbalance = 0, tolerance } = trial.predicted;
  const fallsShort =
    isPartialGrant === true && imbalance > tolerance && !isCure(trial) && !isPartialPlan(trial);
  const remedy = {
    impasse,
    effort,
    freedCount: freedOnBusy.length,
    loadShare,
    removesLock,
    imbalance,
    fallsShort,
  };
  return isSideIssue && !isDecisive(remedy) && !relievesFullNode(trial) ? undefined : remedy;
}

/** Weighs the choice of Optimize, without another change, by the plan of that strategy. */
export function weighOptimize(optimize: StuckPlan): TriedRemedy | undefined {
  const loadShare = relievedShare(optimize);
  if (loadShare === 0) return undefined;
  const remedy = `${describeOptimizePlan(optimize.plan)}: ${termsOf(optimize.settings).chooseOptimize}.`;
  const freedCount = findReliefs(optimize).length;
  return { impasse: { remedy, isStrategyFault: true }, effort: 'Setting', freedCount, loadShare };
}

/** Whether a remedy matters so much that no further one is tried. */
export function isDecisive({ loadShare, fallsShort }: TriedRemedy): boolean {
  return loadShare >= DECISIVE_LOAD_SHARE && !fallsShort;
}

/**
 * Adds a remedy, unless an easier one frees as many guests, or removes a stale lock. So nobody is told to take the
 * disk controller from one large VM while a setting would let the containers beside it move.
 */
export function withRemedy(
  remedies: readonly TriedRemedy[],
  remedy: TriedRemedy | undefined,
): readonly TriedRemedy[] {
  if (remedy === undefined) return remedies;
  const isPreferable = ({ effort, freedCount, removesLock }: TriedRemedy) =>
    EFFORTS.indexOf(effort) < EFFORTS.indexOf(remedy.effort) &&
    (removesLock || freedCount >= remedy.freedCount);
  if (remedies.some(isPreferable)) return remedies;
  // Further permissions have a price, so they are advised only if they balance the cluster better.
  const { imbalance = 0, impasse } = remedy;
  const isAsGood = (each: TriedRemedy) => each.fallsShort && (each.imbalance ?? 0) <= imbalance;
  const cheaper = impasse.permissions && remedies.find(isAsGood);
  const others = impasse.permissions ? remedies.filter(({ fallsShort }) => !fallsShort) : remedies;
  return [
    ...others,
    cheaper ? { ...remedy, impasse: cheaper.impasse, imbalance: cheaper.imbalance ?? 0 } : remedy,
  ];
}

/** Returns the remedy that frees most load, and the earliest of equal ones. */
export function bestRemedy(remedies: readonly TriedRemedy[]): Impasse | undefined {
  return maxBy(remedies, ({ loadShare }) => loadShare)?.impasse;
}

function withOptimize({ remedy, ...impasse }: Impasse, { settings }: StuckPlan): Impasse {
  return { ...impasse, remedy: `${remedy} Also ${termsOf(settings).chooseOptimize}.`, needsOptimize: true };
}
