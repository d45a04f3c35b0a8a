import { isAboutCapacity, isAboutRules } from '../../balancing/model/block.ts';
import { onlineNodes } from '../../balancing/model/cluster.ts';
import { isOpen } from '../../balancing/model/exclusions.ts';
import type { Impasse } from '../../balancing/model/impasse.ts';
import type { Plan, Resource, Utilization } from '../../balancing/model/plan.ts';
import {
  type DominantGuest,
  describeDominantGuests,
  explainMissingMemory,
} from '../../balancing/model/plan-findings.ts';
import { termsOf } from '../../balancing/model/setting-terms.ts';
import { descending, maxBy, minBy, sumBy } from '../../lib/collections.ts';
import { TARGET_MEMORY_LIMIT } from '../settings.ts';
import type { StuckPlan } from './candidate.ts';
import {
  absentNodes,
  busyNodes,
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
 * Explains a plan that no candidate remedy gives a migration. What is left are the nodes' capacity, rules that
 * cannot be repaired, and guests whose sizes allow no better placement.
 *
 * @param freed The trial plans in which every guest is free to move.
 */
export function explainDeadEnd(
  stuck: StuckPlan,
  optimize: StuckPlan | undefined,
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
  const dominant = describeDominance(plan, optimize?.plan);
  const acceptance = describeAcceptance(stuck, optimize?.plan);
  if (dominant && acceptance) return { cause: dominant, remedy: acceptance };
  const cause = obstacle ? describeStaying(obstacle) : dominant;
  const [absent] = absentNodes(stuck);
  const remedy = absent
    ? `Bring ${absent} back into service, or stop guests.`
    : ((obstacle ? undefined : acceptance) ?? describeRoom(stuck, optimize, obstacle));
  return { ...(cause && { cause }), remedy };
}

/** Names the guests that alone exceed the tolerance. While a node is too full, only those that fill it are a cause. */
function describeDominance(plan: Plan, optimize = plan): string {
  const fullNodes = [...plan.fullNodes, ...optimize.fullNodes];
  const isCause = ({ node, resource }: DominantGuest) =>
    fullNodes.length === 0 || fullNodes.some((full) => full.name === node && full.resource === resource);
  return describeDominantGuests((plan.dominantGuests ?? optimize.dominantGuests ?? []).filter(isCause)).join(
    ' ',
  );
}

/** Whether guests explain the dead end. They do not if they cause little load, or run on a quiet node. */
function isToBlame(group: StayingGroup, { plan, cluster }: StuckPlan): boolean {
  const [{ block, node }] = group;
  if (isAboutCapacity(block) || plan.unmet.before > 0) return true;
  // A trial plan without the rules has gained nothing.
  if (isAboutRules(block)) return false;
  return busyNodes(plan).includes(node) && loadShareOf(group, cluster) >= DECISIVE_LOAD_SHARE;
}

function highestShareOf({ cpuUsedShare = 0, memoryUsedShare = 0 }: Utilization): number {
  return Math.max(cpuUsedShare, memoryUsedShare);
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
  optimize: StuckPlan | undefined,
  crowded: StayingGroup | undefined,
): string {
  const { strategy, unmet, violations = [] } = stuck.plan;
  if (unmet.before > 0 && crowded === undefined) return 'Change the rules or drainNodes, or add a node.';
  const addition =
    (crowded ? roomOnTarget(crowded, stuck) : roomOnBusiest(stuck)) ?? 'a node, or stop guests';
  const { plan: optimized, cluster } = optimize ?? stuck;
  // Such an exchange needs the CPU history, which a command does not read.
  if (cluster.cpuHistory === undefined && optimized.fullNodes.some(({ resource }) => resource === 'cpu'))
    return `Add ${addition}. The operator with Optimize may do more, because it exchanges guests between full nodes.`;
  if (strategy === 'Optimize') return `No setting helps: add ${addition}.`;
  const isCompared = optimized.result.kind !== 'Undecided' && optimized.cpuSpread !== 'Unknown';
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
  const resource = named === undefined && cpuUsedShare + cpu > memoryUsedShare + memory ? 'cpu' : 'memory';
  const usedShare = { cpu: cpuUsedShare + cpu, memory: memoryUsedShare + memory }[resource];
  const stoppable = cluster.guests.filter((guest) => guest.node === name && guest.status !== 'stopped');
  const leastShare = usedShare - sumBy(stoppable, (guest) => sharesOn(target, guest)[resource]);
  const limit = resource === 'cpu' ? settings.relieveAbove.cpu : TARGET_MEMORY_LIMIT;
  if (stoppable.length > 0 && leastShare <= limit) return describeAddition(resource, name);
  return `${HARDWARE[resource]} to ${name}, which is too small for ${crowded.length === 1 ? 'that guest' : 'each of them'} even when empty`;
}

function roomOnBusiest({ plan, settings }: StuckPlan): string | undefined {
  const node = maxBy(
    plan.nodes.filter(({ name }) => isOpen(name, settings)),
    highestShareOf,
  );
  return (
    node &&
    describeAddition((node.cpuUsedShare ?? 0) > (node.memoryUsedShare ?? 0) ? 'cpu' : 'memory', node.name)
  );
}

const HARDWARE: Readonly<Record<Resource, string>> = { cpu: 'CPUs', memory: 'memory' };

function describeAddition(resource: Resource, node: string): string {
  return `${HARDWARE[resource]} to ${node}, or stop guests there`;
}
