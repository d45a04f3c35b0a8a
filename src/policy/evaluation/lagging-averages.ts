import { BUSY_MS } from '../../balancing/load/lasting-load.ts';
import { isOpen } from '../../balancing/model/exclusions.ts';
import type { NodeAssessment, Plan } from '../../balancing/model/plan.ts';
import { HARMLESS_LOAD, SATURATED_SHARE } from '../../balancing/model/thresholds.ts';
import { saturationMs } from '../../balancing/review/cpu-shortage.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import type { Policy } from '../policy.ts';
import type { EvaluationContext } from './evaluation-context.ts';

/**
 * Optimize averages what a node's present guests got, so a saturated node looks relieved after each departure, although
 * the other guests take the freed CPUs at once (docs/development/decisions/saturated-demand.md#optimize).
 */

/** Returns the nodes whose lasting saturation an empty plan of Optimize has not seen. An unreadable history proves no burst. */
export async function readUnderstatedNodes(
  { record, proxmox, signal }: EvaluationContext,
  live: LivePlan,
  proxmoxTime: number,
): Promise<readonly string[]> {
  const { plan, settings } = live;
  if (plan.strategy !== 'Optimize' || settings.weights.cpu === 0 || plan.migrations.length > 0) return [];
  const nodes = plan.nodes.filter(({ name }) => isOpen(name, settings));
  if (!mayBePremature(plan, nodes, record.policy)) return [];
  const reads = nodes.filter(isUnderstated).map(async ({ name }) => {
    const minutes = await proxmox.readCpuMinutes(name, signal);
    return minutes === undefined || saturationMs(minutes, SATURATED_SHARE, proxmoxTime) >= BUSY_MS
      ? [name]
      : [];
  });
  return (await Promise.all(reads)).flat();
}

function isUnderstated({ cpuUsedShare: averageShare = 1, present }: NodeAssessment): boolean {
  return (present?.cpuUsedShare ?? 0) >= SATURATED_SHARE && averageShare < SATURATED_SHARE;
}

/**
 * Whether higher CPU averages could change a plan's result. An exhausted plan stands if it has another cause, or if no node
 * has free CPUs. It also stands once it has been reported, or wavering load would repeat its Warning.
 */
function mayBePremature(
  { result, fullNodes, unmet }: Plan,
  nodes: readonly NodeAssessment[],
  { status }: Policy,
): boolean {
  if (result.kind !== 'Exhausted') return result.kind === 'Balanced';
  const hasOtherCause = fullNodes.length > 0 || unmet.before > 0 || result.isDrainImpossible;
  const hasFreeCpus = nodes.some(({ present }) => (present?.cpuUsedShare ?? 1) <= HARMLESS_LOAD);
  return !hasOtherCause && hasFreeCpus && status.evaluation?.result !== 'Exhausted';
}

/** Withholds the result and the advice of an empty plan while the averages understate some nodes. */
export function withoutPrematureResult(plan: Plan, understatedNodes: readonly string[]): Plan {
  if (understatedNodes.length === 0) return plan;
  const { impasse: _, unrelievedNodes: _1, missingMemory: _2, dominantGuests: _3, ...measured } = plan;
  const reason = `The CPUs of ${abbreviateList(understatedNodes)} are saturated, but too little of the load history shows that to plan a relief`;
  const isImbalanced = plan.result.kind === 'Exhausted';
  return { ...measured, result: { kind: 'Undecided', reason, awaitsLoadHistory: true, isImbalanced } };
}
