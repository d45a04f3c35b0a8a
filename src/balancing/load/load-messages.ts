import { formatPercent } from '../../lib/percent.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import type { FullNode, Plan, Resource } from '../model/plan.ts';
import { overloadedNodes } from '../model/urgency.ts';

export const RESOURCE_NAMES: Readonly<Record<Resource, string>> = { cpu: 'CPU', memory: 'memory' };

/**
 * Describes full nodes: `pve1 uses 99.4% of its memory (relieveAbove limit: 90.0%)`, or `pve1 has a memory
 * pressure stall of 14.0% (memoryPressure limit: 10.0%)`.
 */
export function describeFullNodes(nodes: readonly FullNode[]): string {
  return abbreviateList(nodes.map(describeFullNode));
}

/** Names a plan's full nodes, or the overloaded nodes that unbalance a cluster within its tolerance. */
export function describeShortage(plan: Plan): string | undefined {
  const { fullNodes, imbalance } = plan;
  if (fullNodes.length > 0) return describeFullNodes(fullNodes);
  const names = overloadedNodes(plan);
  if (names.length === 0 || (imbalance.value ?? 0) > imbalance.tolerance) return undefined;
  return `${abbreviateList(names)} ${names.length === 1 ? 'is' : 'are'} overloaded`;
}

function describeFullNode(node: FullNode): string {
  const { name, resource, usedShare, relieveAbove, pressure, isContended } = node;
  if (pressure !== undefined) {
    return `${name} ${describePressure(resource, pressure.share)} (${resource}Pressure limit: ${formatPercent(pressure.limit)})`;
  }
  const amount = `${formatPercent(usedShare)} of its ${RESOURCE_NAMES[resource]}`;
  if (isContended) return `${name} used ${amount} in the last five minutes`;
  return `${name} uses ${amount} (relieveAbove limit: ${formatPercent(relieveAbove)})`;
}

/** Describes a node's pressure, as a phrase that follows the node's name. */
export function describePressure(resource: Resource, share: number): string {
  return `has a ${RESOURCE_NAMES[resource]} pressure stall of ${formatPercent(share)}`;
}

/** Explains why an idle cluster is not balanced further. */
export function describeIdleness(idleBelow: number): string {
  return `every node is below ignoreBelow (${formatPercent(idleBelow)})`;
}
