import { formatPercent } from '../../lib/percent.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import type { FullNode, Plan, Resource } from '../model/plan.ts';
import { overloadedNodes } from '../model/urgency.ts';

export const RESOURCE_NAMES: Readonly<Record<Resource, string>> = { cpu: 'CPU', memory: 'memory' };

/**
 * Describes full nodes, and names each limit once: `pve1 uses 99.4% of its memory, pve2 uses 95.0% of its memory (limit:
 * 90.0%, set by relieveAbove.memory)`.
 */
export function describeFullNodes(nodes: readonly FullNode[]): string {
  return [...Map.groupBy(nodes, describeLimit)]
    .map(([limit, group]) => `${abbreviateList(group.map(describeUse))}${limit}`)
    .join(', ');
}

/** Names a plan's full nodes, or the overloaded nodes that unbalance a cluster within its tolerance. */
export function describeShortage(plan: Plan): string | undefined {
  const { fullNodes, imbalance } = plan;
  if (fullNodes.length > 0) return describeFullNodes(fullNodes);
  const names = overloadedNodes(plan);
  if (names.length === 0 || (imbalance.value ?? 0) > imbalance.tolerance) return undefined;
  return `${abbreviateList(names)} ${names.length === 1 ? 'is' : 'are'} overloaded`;
}

function describeUse({ name, resource, usedShare, pressure, isContended }: FullNode): string {
  if (pressure !== undefined) return `${name} ${describePressure(resource, pressure.share)}`;
  const amount = `${formatPercent(usedShare)} of its ${RESOURCE_NAMES[resource]}`;
  return isContended ? `${name} used ${amount} in the last five minutes` : `${name} uses ${amount}`;
}

/** Names the limit that a node exceeds, in parentheses after a space. A contended node exceeds none. */
function describeLimit({ resource, relieveAbove, pressure, isContended }: FullNode): string {
  if (isContended && pressure === undefined) return '';
  const field = pressure === undefined ? resource : `${resource}Pressure`;
  return ` (limit: ${formatPercent(pressure?.limit ?? relieveAbove)}, set by relieveAbove.${field})`;
}

/** Describes a node's pressure, as a phrase that follows the node's name. */
export function describePressure(resource: Resource, share: number): string {
  return `has a ${RESOURCE_NAMES[resource]} pressure stall of ${formatPercent(share)}`;
}

/** Explains why an idle cluster is not balanced further. */
export function describeIdleness(idleBelow: number): string {
  return `every node is below ignoreBelow (${formatPercent(idleBelow)})`;
}
