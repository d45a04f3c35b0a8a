import type { Cluster, ClusterNode } from './cluster.ts';

/** What closes a node to guests. If a node has several causes, its message names the first of this list. */
const CAUSES = ['FailingTarget', 'RepeatedFailure', 'Defect', 'Harm', 'Hold', 'EmptiedOrOftenOff'] as const;

/** Whether the node's `closedReason` is about this cause. */
export function isClosedFor({ closedRank }: ClusterNode, cause: (typeof CAUSES)[number]): boolean {
  return closedRank === CAUSES.indexOf(cause);
}

/** Closes each node for which `reasonOf` returns a phrase. The order of the calls does not matter. */
export function closeNodes<C extends Pick<Cluster, 'nodes'>>(
  cluster: C,
  cause: (typeof CAUSES)[number],
  reasonOf: (node: ClusterNode) => string | false | undefined,
): C {
  const closedRank = CAUSES.indexOf(cause);
  const nodes = cluster.nodes.map((node) => {
    const closedReason = closedRank <= (node.closedRank ?? closedRank) && reasonOf(node);
    return closedReason ? { ...node, closedReason, closedRank } : node;
  });
  return nodes.some((node, at) => node !== cluster.nodes[at]) ? { ...cluster, nodes } : cluster;
}
