import { isShortOf } from '../../balancing/cslb/real-use.ts';
import { type OnlineNode, onlineNodes } from '../../balancing/model/cluster.ts';
import { isOpen } from '../../balancing/model/exclusions.ts';
import { SHORT_SHARE } from '../../balancing/model/thresholds.ts';
import { movesGuestOff } from '../../balancing/model/urgency.ts';
import { abbreviateList, countOf } from '../../lib/text/listing.ts';
import { type HistorySource, MISSING_HISTORY, type MissingHistory } from './history-source.ts';
import { type LivePlan, type Planning, planAroundBackups } from './plan-migrations.ts';
import type { PlanRequest } from './planning-input.ts';

/**
 * Makes a plan. A command, unlike the operator, starts without the CPU history that the search for exchanges needs.
 * If its plan relieves none of the nodes that are short of CPU, it reads that history and plans again
 * (docs/development/decisions/load-history.md#commands).
 */
export async function planWithHistoryIfNeeded(planning: Planning, request: PlanRequest): Promise<LivePlan> {
  const firstPlan = await planAroundBackups(planning, request);
  const { historySource } = planning;
  const shortNodes = onlineNodes(firstPlan.cluster).filter(
    (node) => isOpen(node.name, firstPlan.settings) && isShortOf('cpu', node),
  );
  const bringsRelief = ({ plan }: LivePlan) => shortNodes.some(({ name }) => movesGuestOff(plan, name));
  const needsHistory = shortNodes.length > 0 && !bringsRelief(firstPlan) && mayExchange(request, firstPlan);
  if (historySource === undefined || !needsHistory) return firstPlan;

  const history = await readHistory(historySource, shortNodes, request);
  if (history.kind === 'Missing') return withUntriedExchange(firstPlan, shortNodes, history);

  const secondPlan = await planAroundBackups({ ...planning, loads: history.loads }, request);
  return bringsRelief(secondPlan) || explainsMore(secondPlan, firstPlan) ? secondPlan : firstPlan;
}

/** Reads the CPU history, or says why there is none. It is not read if the shortage may be only a burst. */
async function readHistory(
  source: HistorySource,
  shortNodes: readonly OnlineNode[],
  { inventory }: PlanRequest,
): Promise<MissingHistory | { readonly kind: 'Read'; readonly loads: Planning['loads'] }> {
  if (source.kind === 'Missing') return source;
  if (!shortNodes.some(hasLastingShortage)) return MISSING_HISTORY.burst;
  const { samples, cpuHistory } = await source.read(inventory);
  if (cpuHistory.unread.size > 0) {
    const cause = `the CPU history of ${countOf(cpuHistory.unread.size, 'guest')} could not be read`;
    return { kind: 'Missing', cause, remedy: 'check rrdcached on the nodes' };
  }
  return { kind: 'Read', loads: { loadHistory: () => samples, readCpuHistory: async () => cpuHistory } };
}

/** Returns how to make trial plans. A command plans with and without a history, so a remedy helps if it does in either plan. */
export function withAndWithoutHistory(planning: Planning): Planning {
  if (planning.historySource === undefined) return planning;
  return {
    ...planning,
    async compute(cluster, settings) {
      const { cpuHistory, reliefAverages: _, ...currentCluster } = cluster;
      const plan = await planning.compute(currentCluster, settings);
      if (cpuHistory === undefined || plan.migrations.length > 0) return plan;
      return await planning.compute(cluster, settings);
    },
  };
}

/**
 * Whether a plan with a history has better advice, without changing the command's verdict. If both plans ask for
 * memory, the first plan's amount is preferred: it allows a plain move, which the next run can make at once.
 */
function explainsMore(secondPlan: LivePlan, firstPlan: LivePlan): boolean {
  const plans = [firstPlan.plan, secondPlan.plan];
  return (
    plans.every(({ result }) => result.kind === 'Exhausted') &&
    !plans.every(({ missingMemory }) => missingMemory?.length)
  );
}

/** Whether the policy would relieve a node with the help of a CPU history. Cslb does so only once it has no move of its own. */
function mayExchange({ settings, inventory }: PlanRequest, { plan }: LivePlan): boolean {
  if (
    !inventory.quorate ||
    plan.result.kind === 'Undecided' ||
    settings.targetOnlyThresholds?.includes('cpu')
  )
    return false;
  return (plan.relief ? settings.sharedRelief : settings)?.usesCpuHistory === true;
}

/** Whether the load average of five minutes confirms the shortage. */
function hasLastingShortage({ stats: { loadAverage, cpuThreads } }: OnlineNode): boolean {
  return loadAverage[1] > SHORT_SHARE * cpuThreads;
}

/** Notes in the plan why no exchange was tried. A saturated node is left out, because the plan says why it stays busy. */
function withUntriedExchange(
  livePlan: LivePlan,
  shortNodes: readonly OnlineNode[],
  { cause, remedy }: MissingHistory,
): LivePlan {
  const { plan } = livePlan;
  const names = shortNodes
    .map(({ name }) => name)
    .filter((name) => !plan.saturations?.some(({ node }) => node === name));
  if (names.length === 0) return livePlan;
  const untriedExchange = `No exchange of guests was tried for ${abbreviateList(names)}, because ${cause}. Before you add hardware, ${remedy}.`;
  return { ...livePlan, plan: { ...plan, untriedExchange } };
}
