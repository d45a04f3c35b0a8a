import { isAboutBudget } from '../../balancing/constraints/budget.ts';
import { architectureMismatch } from '../../balancing/constraints/cpu-compatibility.ts';
import { findBoundGuests } from '../../balancing/diagnostics/bound-guests.ts';
import { busyNodes } from '../../balancing/diagnostics/relief.ts';
import { isAboutCapacity, isAboutRules } from '../../balancing/model/block.ts';
import { onlineNodes } from '../../balancing/model/cluster.ts';
import { isDrained, isOpen } from '../../balancing/model/exclusions.ts';
import type { Impasse } from '../../balancing/model/impasse.ts';
import { byName } from '../../balancing/model/order.ts';
import type { Plan, SkippedGuest } from '../../balancing/model/plan.ts';
import {
  type DominantGuest,
  describeDominantGuests,
  describeSaturation,
  explainMissingMemory,
} from '../../balancing/model/plan-findings.ts';
import { termsOf } from '../../balancing/model/setting-terms.ts';
import { hasUrgentNeed } from '../../balancing/model/urgency.ts';
import { descending, partition } from '../../lib/collections.ts';
import { present } from '../../lib/text/listing.ts';
import { whatToAdd } from './addition.ts';
import type { StuckPlan } from './candidate.ts';
import {
  absentNodes,
  DECISIVE_LOAD_SHARE,
  describeStaying,
  explainObstacle,
  groupStaying,
  IRRELEVANT_BLOCKS,
  loadShareOf,
  type StayingGroup,
} from './obstacles.ts';

const needsRepair = ({ unmet }: Plan) => unmet.before > 0;

/**
 * Explains a plan that no candidate remedy helps. What is left are the nodes' capacity, rules that
 * cannot be repaired, and guests whose sizes allow no better placement.
 *
 * @param freedPlans The trial plans in which every guest is free to move.
 */
export function explainDeadEnd(
  stuckPlan: StuckPlan,
  optimize: Plan | undefined,
  freedPlans: readonly Plan[],
): Impasse {
  const { plan } = stuckPlan;
  const [shortfall] = plan.missingMemory ?? [];
  if (shortfall) return explainMissingMemory(shortfall);
  const saturation = explainSaturation(plan);
  if (saturation) return saturation;
  const obstacle = findStayingGroup(stuckPlan, freedPlans);
  const lacksOnlyRoom = obstacle?.[0].block === 'NoRoom';
  if (obstacle && !lacksOnlyRoom) return explainObstacle(obstacle, stuckPlan);
  const foreignImpasse = explainForeignNode(stuckPlan);
  if (foreignImpasse) return foreignImpasse;
  const [dominance, ...sentences] = describeDominance(plan, optimize);
  const acceptance = describeAcceptance(stuckPlan, optimize);
  if (dominance && acceptance) return { cause: dominance, remedy: [acceptance, ...sentences].join(' ') };
  const cause = obstacle ? describeStaying(obstacle, stuckPlan) : dominance;
  const impasseWith = (remedy: string) => ({ ...(cause && { cause }), remedy });
  const addition = whatToAdd(stuckPlan, obstacle);
  const [absentNode] = absentNodes(stuckPlan);
  // The size of an absent node is unknown, so its return has no trial plan and may not be enough.
  if (absentNode) return impasseWith(`Bring ${absentNode} back into service, or add ${addition}.`);
  if (!obstacle && needsRepair(plan)) return impasseWith('Change the rules or drainNodes, or add a node.');
  if (!obstacle) return impasseWith(acceptance ?? `Add ${addition}.`);
  const isNearlyEven = acceptance !== undefined && optimize?.result.kind === 'Balanced';
  if (isNearlyEven) return impasseWith(`${acceptance} Otherwise, add ${addition}.`);
  return impasseWith(present([`Add ${addition}.`, acceptance ?? dominance]).join(' '));
}

/** Explains an imbalance by what saturates a node. A lack of memory or a broken rule matters more. */
function explainSaturation(plan: Plan): Impasse | undefined {
  const [saturation, ...others] = plan.saturations ?? [];
  const lacksMemory = plan.fullNodes.some(({ resource }) => resource === 'memory');
  if (!saturation || needsRepair(plan) || lacksMemory) return undefined;
  const action = saturation.guest
    ? `Add CPUs to ${saturation.node} or set a CPU limit for guest ${saturation.guest.vmid}`
    : `Run \`top\` on ${saturation.node} to find the cause`;
  const cause = [saturation, ...others].map(describeSaturation).join(' ');
  return { cause, remedy: `${action}, unless that load will pass.` };
}

/** Returns the guests whose reason explains the dead end best: a drained node counts first, then a full node, then the largest group. */
function findStayingGroup(stuckPlan: StuckPlan, freedPlans: readonly Plan[]): StayingGroup | undefined {
  const { plan, cluster, settings } = stuckPlan;
  // More room does not free a guest that a device or a rule binds, so only its own node can be enlarged.
  const boundGuests = needsRepair(plan) ? [] : findBoundGuests(cluster, settings);
  const fixedVmids = new Set(boundGuests.filter(({ needed }) => needed.length === 0).map(({ vmid }) => vmid));
  const isRelevant = ({ vmid, block }: SkippedGuest) =>
    block !== 'Excluded' && !IRRELEVANT_BLOCKS.includes(block) && !fixedVmids.has(vmid);
  const withoutRoom = plan.skipped.filter(({ block }) => isAboutCapacity(block) && !isAboutBudget(block));
  const fullNodeRank = ([{ node }]: StayingGroup) => Number(plan.fullNodes.some(({ name }) => name === node));
  const drainRank = ([{ node }]: StayingGroup) => Number(isDrained(node, settings.placement));
  return [withoutRoom, ...freedPlans.map(({ skipped }) => skipped)]
    .flatMap((guests) => groupStaying(guests.filter(isRelevant)))
    .filter((group) => isToBlame(group, stuckPlan))
    .sort(descending(({ length }) => length))
    .sort(descending(fullNodeRank))
    .sort(descending(drainRank))[0];
}

/** Explains an imbalance by a quiet node of another architecture. A full node or a broken rule matters more. */
function explainForeignNode({ plan, cluster, settings }: StuckPlan): Impasse | undefined {
  if (hasUrgentNeed(plan)) return undefined;
  const busyNames = busyNodes({ plan, cluster, settings });
  const openNodes = onlineNodes(cluster).filter(({ name }) => isOpen(name, settings));
  const [sources, others] = partition(openNodes.sort(byName), ({ name }) => busyNames.includes(name));
  const [source] = sources;
  const foreignNode = source && others.find(({ stats }) => architectureMismatch(source.stats, stats));
  if (!foreignNode) return undefined;
  const cause = `Guests of ${source.name} cannot run on ${foreignNode.name}, whose architecture is ${foreignNode.stats.architecture}.`;
  return { cause, remedy: `Add ${foreignNode.name} to the exclusions, so that its load does not count.` };
}

/**
 * Names the guests that alone exceed the tolerance, in a sentence for each resource, the largest guest first. While a
 * node is too full, only those that fill it are a cause.
 */
function describeDominance(plan: Plan, optimize = plan): readonly string[] {
  const fullNodes = [...plan.fullNodes, ...optimize.fullNodes];
  const isCause = ({ node, resource }: DominantGuest) =>
    fullNodes.length === 0 || fullNodes.some((each) => each.name === node && each.resource === resource);
  const guests = (plan.dominantGuests ?? optimize.dominantGuests ?? []).filter(isCause);
  return describeDominantGuests(guests.sort(descending(({ usedShare }) => usedShare)));
}

/** Whether guests explain the dead end. They do not if they cause little load, or run on a quiet node. */
function isToBlame(group: StayingGroup, stuckPlan: StuckPlan): boolean {
  const [{ block, node }] = group;
  if (isAboutCapacity(block) || needsRepair(stuckPlan.plan)) return true;
  // A trial plan without the rules has gained nothing, and only another architecture keeps a freed guest.
  if (isAboutRules(block) || block === 'CpuIncompatible') return false;
  return busyNodes(stuckPlan).includes(node) && loadShareOf(group, stuckPlan.cluster) >= DECISIVE_LOAD_SHARE;
}

/** Whether some tolerance accepts the imbalance. The tolerance ends at 100 %, which the imbalance of Cslb may exceed. */
export function canBeTolerated({ imbalance }: Plan): boolean {
  return (imbalance.value ?? 0) < 1;
}

/** Says how the policy would accept the cluster as it is. That is never advised while a node is too full. */
function describeAcceptance({ plan, settings }: StuckPlan, optimize: Plan | undefined): string | undefined {
  if (hasUrgentNeed(plan) || (optimize?.fullNodes.length ?? 0) > 0) return undefined;
  if (canBeTolerated(plan))
    return 'To accept the imbalance, raise the tolerance above the present imbalance.';
  if (optimize?.imbalance.value === undefined || !canBeTolerated(optimize)) return undefined;
  const percent = Math.floor(optimize.imbalance.value * 100) + 1;
  const tolerance = optimize.result.kind === 'Balanced' ? '' : `, with a tolerance of ${percent}%`;
  return `To accept the imbalance, ${termsOf(settings).chooseOptimize}${tolerance}.`;
}
