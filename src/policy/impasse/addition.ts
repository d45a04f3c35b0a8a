import { architectureMismatch } from '../../balancing/constraints/cpu-compatibility.ts';
import { onlineNodes } from '../../balancing/model/cluster.ts';
import { isOpen } from '../../balancing/model/exclusions.ts';
import type { Resource, Utilization } from '../../balancing/model/plan.ts';
import { TARGET_MEMORY_LIMIT } from '../../balancing/model/thresholds.ts';
import { indexBy, maxBy, minBy, sumBy } from '../../lib/collections.ts';
import type { StuckPlan } from './candidate.ts';
import { type StayingGroup, sharesOn } from './obstacles.ts';

/**
 * Returns what a cluster without room needs, as a phrase that follows "add".
 *
 * @param group The guests that find no room, if those are known.
 */
export function whatToAdd(stuckPlan: StuckPlan, group: StayingGroup | undefined): string {
  return (group ? roomOnTarget(group, stuckPlan) : roomOnBusiest(stuckPlan)) ?? 'a node, or stop guests';
}

/**
 * Returns the CPUs or the memory that a target needs before one of these guests fits there. The target is the node
 * that has refused the guests. If their reason names none, it is the least loaded node that they could go to.
 */
function roomOnTarget(group: StayingGroup, { plan, cluster, settings }: StuckPlan): string | undefined {
  const [{ node: source, target: namedNode }] = group;
  const nodes = indexBy(onlineNodes(cluster), ({ name }) => name);
  const targets = plan.nodes.filter(({ name }) => {
    const [from, to] = [nodes.get(source), nodes.get(name)];
    return from && to && from !== to && isOpen(name, settings) && !architectureMismatch(from.stats, to.stats);
  });
  const load = targets.find(({ name }) => name === namedNode) ?? minBy(targets, highestShareOf);
  const target = load && nodes.get(load.name);
  if (load === undefined || target === undefined) return undefined;
  const { name, cpuUsedShare = 0, memoryUsedShare = 0 } = load;
  const vmids = new Set(group.map(({ vmid }) => vmid));
  const needs = cluster.guests.filter(({ vmid }) => vmids.has(vmid)).map((guest) => sharesOn(target, guest));
  const limits = { cpu: settings.relieveAbove.cpu, memory: TARGET_MEMORY_LIMIT };
  // A guest that would fit, such as an idle one, does not show what the target lacks.
  const misfits = needs.filter(
    (need) => cpuUsedShare + need.cpu > limits.cpu || memoryUsedShare + need.memory > limits.memory,
  );
  const { cpu = 0, memory = 0 } = minBy(misfits.length > 0 ? misfits : needs, (need) => need.memory) ?? {};
  const resource =
    namedNode === undefined && cpuUsedShare + cpu > memoryUsedShare + memory ? 'cpu' : 'memory';
  const leastNeed = minBy(needs, (need) => need[resource])?.[resource] ?? 0;
  const shareWithGuest = { cpu: cpuUsedShare, memory: memoryUsedShare }[resource] + leastNeed;
  const guestsThere = cluster.guests.filter((guest) => guest.node === name && guest.status !== 'stopped');
  const shareWhenAlone = shareWithGuest - sumBy(guestsThere, (guest) => sharesOn(target, guest)[resource]);
  if (guestsThere.length > 0 && shareWhenAlone <= limits[resource]) return describeAddition(resource, name);
  return `${HARDWARE[resource]} to ${name}, which is too small for ${group.length === 1 ? 'that guest' : 'each of them'} even when empty`;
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

function highestShareOf({ cpuUsedShare = 0, memoryUsedShare = 0 }: Utilization): number {
  return Math.max(cpuUsedShare, memoryUsedShare);
}
