import { describeOptimizePlan } from '../../balancing/diagnostics/optimize-advice.ts';
import {
  busyNodes,
  findReliefs,
  isCure,
  relievedShare,
  relievesFullNode,
} from '../../balancing/diagnostics/relief.ts';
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
  readonly freedGuests: number;
  /** Those guests' fraction of the load of their node's guests. It is 1 if the remedy ends the impasse altogether. */
  readonly loadShare: number;
  /** Whether it removes a lock that no task holds. */
  readonly removesLock?: boolean;
}

/** An exchange may need the change only for its second migration. Later ones are not worth the time. */
const MAX_EXPLAINED_MIGRATIONS = 3;

/** Returns undefined if the trial plan shows no remedy that is worth naming. */
export function weighTrial(
  trial: Plan,
  stuck: StuckPlan,
  { explain, needsOptimize }: Pick<CandidateRemedy, 'explain'> & { readonly needsOptimize: boolean },
): TriedRemedy | undefined {
  // A broken rule or an unfinished drain matters more than balance.
  if (stuck.plan.unmet.before > 0 && trial.unmet.after >= trial.unmet.before) return undefined;
  const busy = busyNodes(stuck);
  const helpful = stuck.plan.unmet.before > 0 ? trial.migrations : findReliefs({ ...stuck, plan: trial });
  // What Optimize would migrate anyway is not owed to this remedy.
  const reliefs = helpful.filter(
    ({ vmid, target }) => !stuck.plan.migrations.some((own) => own.vmid === vmid && own.target === target),
  );
  const makingRoom = trial.migrations.filter(({ source }) => reliefs.some(({ target }) => target === source));
  const found = [...reliefs, ...makingRoom]
    .toSorted(descending(({ source }) => Number(busy.includes(source))))
    .slice(0, MAX_EXPLAINED_MIGRATIONS)
    .map(explain)
    .find(Boolean);
  if (found === undefined) return undefined;
  const { freed, effort = 'Setting', isSideIssue, mustCure, ...explained } = found;
  if (mustCure && !isCure(trial)) return undefined;
  const impasse = needsOptimize ? withOptimize(explained, stuck) : explained;
  if (freed === undefined) return { impasse, effort, freedGuests: stuck.cluster.guests.length, loadShare: 1 };
  const counted = freed.filter(({ node }) => busy.includes(node));
  const loadShare = isCure(trial) ? 1 : loadShareOf(counted, stuck.cluster);
  const removesLock = counted.some(({ block }) => block === 'Locked');
  const remedy = { impasse, effort, freedGuests: counted.length, loadShare, removesLock };
  return isSideIssue && !isDecisive(remedy) && !relievesFullNode(trial) ? undefined : remedy;
}

/** Weighs the choice of Optimize, without another change, by the plan of that strategy. */
export function weighOptimize(optimize: StuckPlan): TriedRemedy | undefined {
  const loadShare = relievedShare(optimize);
  if (loadShare === 0) return undefined;
  const remedy = `${describeOptimizePlan(optimize.plan)}: ${termsOf(optimize.settings).chooseOptimize}.`;
  const freedGuests = findReliefs(optimize).length;
  return { impasse: { remedy, isStrategyFault: true }, effort: 'Setting', freedGuests, loadShare };
}

/** Whether a remedy matters so much that no further one is tried. */
export function isDecisive({ loadShare }: TriedRemedy): boolean {
  return loadShare >= DECISIVE_LOAD_SHARE;
}

/**
 * Adds a remedy, unless an easier one frees as many guests, or removes a stale lock. So nobody is told to take the
 * disk controller from one large VM while a setting would let the containers beside it move.
 */
export function withRemedy(
  found: readonly TriedRemedy[],
  next: TriedRemedy | undefined,
): readonly TriedRemedy[] {
  if (next === undefined) return found;
  const isBetter = ({ effort, freedGuests, removesLock }: TriedRemedy) =>
    EFFORTS.indexOf(effort) < EFFORTS.indexOf(next.effort) &&
    (removesLock || freedGuests >= next.freedGuests);
  return found.some(isBetter) ? found : [...found, next];
}

/** Returns the remedy that frees most load, and the earliest of equal ones. */
export function bestRemedy(found: readonly TriedRemedy[]): Impasse | undefined {
  return maxBy(found, ({ loadShare }) => loadShare)?.impasse;
}

function withOptimize({ remedy, ...impasse }: Impasse, { settings }: StuckPlan): Impasse {
  const also = `Cslb would still not help, so also ${termsOf(settings).chooseOptimize}.`;
  return { ...impasse, remedy: `${remedy} ${also}`, needsOptimize: true };
}
