import { isAboutCapacity } from '../../balancing/model/block.ts';
import { onlineNodes } from '../../balancing/model/cluster.ts';
import { isOpen } from '../../balancing/model/exclusions.ts';
import type { Impasse } from '../../balancing/model/impasse.ts';
import type { Plan, Utilization } from '../../balancing/model/plan.ts';
import { describeDominantGuests, explainMissingMemory } from '../../balancing/model/plan-findings.ts';
import { termsOf } from '../../balancing/model/setting-terms.ts';
import { descending, maxBy, minBy, sumBy } from '../../lib/collections.ts';
import { TARGET_MEMORY_LIMIT } from '../settings.ts';
import type { StuckPlan } from './candidate.ts';
import {
  DECISIVE_LOAD_SHARE,
  describeStaying,
  explainObstacle,
  groupStaying,
  IDLE_REASONS,
  loadShareOf,
  type StayingGroup,
  sharesOn,
} from './obstacles.ts';

/**
 * Explains a plan that no candidate remedy gives a migration. What is left are rules, the nodes' capacity, and guests
 * whose sizes allow no better placement.
 *
 * @param freed The trial plans in which every guest is free to move.
 */
export function explainDeadEnd(
  stuck: StuckPlan,
  optimize: Plan | undefined,
  freed: readonly Plan[],
): Impasse {
  const { plan } = stuck;
  const [missing] = plan.missingMemory ?? [];
  if (missing) return explainMissingMemory(missing);
  const lacking = plan.skipped.filter(({ block }) => isAboutCapacity(block) && block !== 'Overcommitted');
  const isOnFullNode = ([{ node }]: StayingGroup) => Number(plan.fullNodes.some(({ name }) => name === node));
  const [obstacle] = [lacking, ...freed.map(({ skipped }) => skipped)]
    .flatMap((staying) =>
      groupStaying(staying.filter(({ block }) => block !== 'Excluded' && !IDLE_REASONS.includes(block))),
    )
    .filter((group) => isToBlame(group, stuck))
    .sort(descending(isOnFullNode));
  if (obstacle && obstacle[0].block !== 'NoRoom') return explainObstacle(obstacle, stuck);
  const dominant = describeDominantGuests(plan.dominantGuests ?? optimize?.dominantGuests ?? []).join(' ');
  const acceptance = describeAcceptance(stuck, optimize);
  if (dominant && acceptance) return { cause: dominant, remedy: acceptance };
  const cause = obstacle ? describeStaying(obstacle) : dominant;
  const remedy =
    describeAbsence(stuck) ?? (obstacle ? undefined : acceptance) ?? describeRoom(stuck, optimize, obstacle);
  return { ...(cause && { cause }), remedy };
}

/** Whether guests explain the dead end. A rule does not if it keeps little load, or keeps it on a quiet node. */
function isToBlame(group: StayingGroup, { plan, cluster }: StuckPlan): boolean {
  const [{ block, node }] = group;
  if (isAboutCapacity(block) || plan.unmet.before > 0) return true;
  const isBusy = [
    ...plan.fullNodes,
    maxBy(
      plan.nodes.filter(({ role }) => role !== 'Excluded'),
      highestShareOf,
    ),
  ].some((each) => each?.name === node);
  return isBusy && loadShareOf(group, cluster) >= DECISIVE_LOAD_SHARE;
}

function highestShareOf({ cpuUsedShare = 0, memoryUsedShare = 0 }: Utilization): number {
  return Math.max(cpuUsedShare, memoryUsedShare);
}

function describeAbsence({ cluster, settings }: StuckPlan): string | undefined {
  const absent = cluster.nodes.find((node) => node.availability !== 'Online' && isOpen(node.name, settings));
  return absent && `Bring ${absent.name} back into service, or stop guests.`;
}

/** Says how the policy would accept the cluster as it is. That is never advised while a node is too full. */
function describeAcceptance({ plan, settings }: StuckPlan, optimize: Plan | undefined): string | undefined {
  if (plan.fullNodes.length + plan.unmet.before + (optimize?.fullNodes.length ?? 0) > 0) return undefined;
  // The tolerance ends at 100 %, which the imbalance of Cslb may exceed.
  if ((plan.imbalance.value ?? 0) < 1) return 'To accept this, raise the tolerance above the imbalance.';
  if (plan.strategy === 'Optimize') return undefined;
  return `No tolerance makes Cslb accept this, so ${termsOf(settings).chooseOptimize}.`;
}

/** Says what to change in the cluster. `crowded` are the guests that find no room, if those are known. */
function describeRoom(
  stuck: StuckPlan,
  optimize: Plan | undefined,
  crowded: StayingGroup | undefined,
): string {
  const { strategy, unmet, violations = [] } = stuck.plan;
  if (unmet.before > 0 && crowded === undefined) return 'Change the rules or drainNodes, or add a node.';
  const addition =
    (crowded ? roomOnTarget(crowded, stuck) : roomOnBusiest(stuck)) ?? 'a node, or stop guests';
  if (strategy === 'Optimize') return `No setting helps: add ${addition}.`;
  const isCompared =
    optimize !== undefined && optimize.result.kind !== 'Undecided' && optimize.cpuSpread !== 'Unknown';
  // A broken rule or a drain needs Optimize besides the room, and another sentence says so.
  if (!isCompared || violations.length > 0) return `Add ${addition}.`;
  return `No setting helps, and Optimize would migrate nothing either: add ${addition}.`;
}

/** Says what to add to the node that the guests' reason names, or else to the emptiest other node. */
function roomOnTarget(crowded: StayingGroup, { plan, cluster, settings }: StuckPlan): string | undefined {
  const [{ node: source, target: named }] = crowded;
  const others = plan.nodes.filter(({ name }) => name !== source && isOpen(name, settings));
  const load = others.find(({ name }) => name === named) ?? minBy(others, highestShareOf);
  const target = onlineNodes(cluster).find(({ name }) => name === load?.name);
  if (load === undefined || target === undefined) return undefined;
  const { name, cpuUsedShare = 0, memoryUsedShare = 0 } = load;
  const vmids = new Set(crowded.map(({ vmid }) => vmid));
  const needs = cluster.guests.filter(({ vmid }) => vmids.has(vmid)).map((guest) => sharesOn(target, guest));
  const { cpu = 0, memory = 0 } = minBy(needs, (need) => need.memory) ?? {};
  if (named === undefined && cpuUsedShare + cpu > memoryUsedShare + memory)
    return describeAddition('CPUs', name);
  const guestsShare = sumBy(cluster.guests, (guest) =>
    guest.node === name ? sharesOn(target, guest).memory : 0,
  );
  if (Math.max(0, memoryUsedShare - guestsShare) + memory <= TARGET_MEMORY_LIMIT)
    return describeAddition('memory', name);
  return `memory to ${name}, which is too small for ${crowded.length === 1 ? 'that guest' : 'each of them'} even when empty`;
}

function roomOnBusiest({ plan, settings }: StuckPlan): string | undefined {
  const node = maxBy(
    plan.nodes.filter(({ name }) => isOpen(name, settings)),
    highestShareOf,
  );
  return (
    node &&
    describeAddition((node.cpuUsedShare ?? 0) > (node.memoryUsedShare ?? 0) ? 'CPUs' : 'memory', node.name)
  );
}

function describeAddition(resource: 'CPUs' | 'memory', node: string): string {
  return `${resource} to ${node}, or stop guests there`;
}
