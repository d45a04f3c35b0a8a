import type { Cluster, ClusterNode } from './cluster.ts';
import { isDrained } from './exclusions.ts';
import type { BalanceSettings } from './plan.ts';

/** Decides what a plan may do with a node in HA's maintenance mode (docs/development/decisions/ha.md#maintenance-mode). */

export const IN_MAINTENANCE_MODE = 'the node is in maintenance mode';

/**
 * Makes a node in an admin's maintenance mode online for a plan that drains it, and unavailable for every other plan.
 * So it is never a target.
 */
export function withNodesInMode(cluster: Cluster, { strategy, placement }: BalanceSettings): Cluster {
  if (!cluster.nodes.some(({ byRequest }) => byRequest)) return cluster;
  const nodes = cluster.nodes.map((node): ClusterNode => {
    const { name, byRequest, isHaMoving, stats } = node;
    if (!byRequest || !stats) return node;
    const { leavesNodeInMode } = placement;
    const mayBegin = leavesNodeInMode === undefined ? !isHaMoving : leavesNodeInMode === 'AtOnce';
    return mayBegin && strategy === 'Optimize' && isDrained(name, placement)
      ? { ...node, availability: 'Online', stats }
      : { ...node, availability: 'Maintenance', detail: IN_MAINTENANCE_MODE };
  });
  return { ...cluster, nodes };
}

/** Returns the names of the nodes that guests may leave: the online ones, and those that a drain may empty in that mode. */
export function possibleSources({ nodes }: Cluster): readonly string[] {
  return nodes.flatMap(({ name, stats }) => (stats ? name : []));
}

/** Predicts the cluster once the admin has ended the mode of the node that a plan has drained. */
export function afterMaintenanceMode(cluster: Cluster): Cluster {
  const nodes = cluster.nodes.map((node) =>
    node.availability === 'Online' && node.byRequest ? { ...node, byRequest: false } : node,
  );
  return { ...cluster, nodes };
}
