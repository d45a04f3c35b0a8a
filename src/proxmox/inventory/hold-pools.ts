import type { ClusterNode } from '../../balancing/model/cluster.ts';

/**
 * A command that drains or reboots a node without Kubernetes marks it with an empty pool, which every reader of the
 * cluster sees without a further request (docs/development/decisions/maintenance-without-kubernetes.md).
 */

const PREFIX = 'pve-cslb-hold-';

export function holdPoolOf(node: string): string {
  return `${PREFIX}${node}`;
}

/** Returns the node that a pool marks as held, if it is such a pool. */
export function nodeHeldBy(pool: string): string | undefined {
  return pool.startsWith(PREFIX) ? pool.slice(PREFIX.length) : undefined;
}

/** Closes the node to guests, if one of the pools marks it as held. */
export function closedIfHeld(node: ClusterNode, pools: readonly string[]): ClusterNode {
  const pool = holdPoolOf(node.name);
  return pools.includes(pool)
    ? { ...node, closedReason: `is held by \`cslb drain\` or \`cslb reboot\` (pool ${pool})` }
    : node;
}
