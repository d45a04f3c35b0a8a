import type { Cluster, ClusterNode } from './cluster.ts';

/** Why a node accepts no guests. If a node has several causes, its message names the first of this list. */
const CAUSES = ['FailingTarget', 'RepeatedFailure', 'Defect', 'Harm', 'Hold', 'EmptiedOrOftenOff'] as const;

/** Whether the node's `noGuestsReason` is about this cause. */
export function acceptsNoGuestsFor({ noGuestsRank }: ClusterNode, cause: (typeof CAUSES)[number]): boolean {
  return noGuestsRank === CAUSES.indexOf(cause);
}

/** Marks each node for which `reasonOf` returns a phrase. The order of the calls does not matter. */
export function withNoGuestsReason<C extends Pick<Cluster, 'nodes'>>(
  cluster: C,
  cause: (typeof CAUSES)[number],
  reasonOf: (node: ClusterNode) => string | false | undefined,
): C {
  const noGuestsRank = CAUSES.indexOf(cause);
  const nodes = cluster.nodes.map((node) => {
    const noGuestsReason = noGuestsRank <= (node.noGuestsRank ?? noGuestsRank) && reasonOf(node);
    return noGuestsReason ? { ...node, noGuestsReason, noGuestsRank } : node;
  });
  return nodes.some((node, at) => node !== cluster.nodes[at]) ? { ...cluster, nodes } : cluster;
}
