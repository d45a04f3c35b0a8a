import { type Cluster, type Guest, type OnlineNode, onlineNodes } from './cluster.ts';
import { isExcludedNode } from './exclusions.ts';
import { compareNames } from './order.ts';
import type { BalanceSettings } from './plan.ts';
import { type NodeLoad, type NodeWeight, nodeLoad, type WeightShares, weighNodes } from './weight.ts';

/** A node that takes part in balancing: it is online, has stats and is not excluded. */
export interface Participant extends NodeWeight {
  readonly node: OnlineNode;
  readonly load: NodeLoad;
  /** The node's running guests that may move. */
  readonly movable: readonly Guest[];
}

/** Returns the participating nodes with their weights, sorted by name. */
export function findParticipants(
  cluster: Cluster,
  { exclusions }: BalanceSettings,
  movable: ReadonlyMap<string, readonly Guest[]>,
  shares: WeightShares,
): readonly Participant[] {
  const participants = onlineNodes(cluster)
    .filter(({ name }) => !isExcludedNode(name, exclusions))
    .sort((left, right) => compareNames(left.name, right.name))
    .map((node) => ({ node, load: nodeLoad(node.figures), movable: movable.get(node.name) ?? [] }));
  return weighNodes(participants, shares);
}
