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

/** Returns a phrase if one of the pools marks the node as held. */
export function whyHeld(node: string, pools: readonly string[]): string | undefined {
  const pool = holdPoolOf(node);
  return pools.includes(pool) ? `is held by \`cslb drain\` or \`cslb reboot\` (pool ${pool})` : undefined;
}
