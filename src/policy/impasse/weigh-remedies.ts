import type { Impasse } from '../../balancing/model/impasse.ts';
import type { Plan } from '../../balancing/model/plan.ts';
import { termsOf } from '../../balancing/model/setting-terms.ts';
import { descending, maxBy } from '../../lib/collections.ts';
import { type CandidateRemedy, EFFORTS, type RemedyEffort, type StuckPlan } from './candidate.ts';
import { busyNodes, DECISIVE_LOAD_SHARE, loadShareOf } from './obstacles.ts';

/** Decides which of the remedies that move a guest matters most (docs/reference/status.md#when-nothing-moves). */

/** A remedy with which a trial plan has moved a guest. */
export interface TriedRemedy {
  readonly impasse: Impasse;
  readonly effort: RemedyEffort;
  /** How many guests of a busy node it frees. */
  readonly freedGuests: number;
  /** Those guests' fraction of the load of their node's guests. It is 1 if the remedy ends the impasse altogether. */
  readonly loadShare: number;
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
  const busy = busyNodes(stuck.plan);
  const found = trial.migrations
    .toSorted(descending(({ source }) => Number(busy.includes(source))))
    .slice(0, MAX_EXPLAINED_MIGRATIONS)
    .map(explain)
    .find(Boolean);
  if (found === undefined) return undefined;
  const { freed, effort = 'Setting', isSideIssue, ...explained } = found;
  const impasse = needsOptimize ? withOptimize(explained, stuck) : explained;
  if (freed === undefined) return { impasse, effort, freedGuests: stuck.cluster.guests.length, loadShare: 1 };
  const counted = freed.filter(({ node }) => busy.includes(node));
  const loadShare = isCure(trial) ? 1 : loadShareOf(counted, stuck.cluster);
  const remedy = { impasse, effort, freedGuests: counted.length, loadShare };
  return isSideIssue && !isDecisive(remedy) && !relievesFullNode(trial) ? undefined : remedy;
}

/** Whether a remedy matters so much that no further one is tried. */
export function isDecisive({ loadShare }: TriedRemedy): boolean {
  return loadShare >= DECISIVE_LOAD_SHARE;
}

/**
 * Adds a remedy, unless an easier one frees as many guests. So nobody is told to take the disk controller from one
 * large VM while a setting would let the containers beside it move.
 */
export function withRemedy(
  found: readonly TriedRemedy[],
  next: TriedRemedy | undefined,
): readonly TriedRemedy[] {
  if (next === undefined) return found;
  const isBetter = ({ effort, freedGuests }: TriedRemedy) =>
    EFFORTS.indexOf(effort) < EFFORTS.indexOf(next.effort) && freedGuests >= next.freedGuests;
  return found.some(isBetter) ? found : [...found, next];
}

/** Returns the remedy that frees most load, and the earliest of equal ones. */
export function bestRemedy(found: readonly TriedRemedy[]): Impasse | undefined {
  return maxBy(found, ({ loadShare }) => loadShare)?.impasse;
}

/** Whether a plan repairs a rule or a drain, or brings an uneven cluster within its tolerance. */
function isCure({ unmet, imbalance: { value = 0, tolerance }, predicted }: Plan): boolean {
  return unmet.after < unmet.before || (value > tolerance && (predicted.value ?? 0) <= tolerance);
}

/** Whether a plan takes a node that is too full below its threshold. */
function relievesFullNode({ fullNodes, nodes }: Plan): boolean {
  return fullNodes.some(({ name, resource, relieveAbove, isContended, pressure }) => {
    const planned = nodes.find((node) => node.name === name)?.planned;
    const usedShare = resource === 'cpu' ? planned?.cpuUsedShare : planned?.memoryUsedShare;
    return !isContended && !pressure && usedShare !== undefined && usedShare <= relieveAbove;
  });
}

function withOptimize({ remedy, ...impasse }: Impasse, { settings }: StuckPlan): Impasse {
  return {
    ...impasse,
    remedy: `${remedy} Cslb would still move nothing, so also ${termsOf(settings).chooseOptimize}.`,
    needsOptimize: true,
  };
}
