import { sumOfLoads } from '../load/load.ts';
import { withRunningMigrations } from '../load/running-migrations.ts';
import { type Guest, type Load, type OnlineNode, onlineNodes } from '../model/cluster.ts';
import { isExcludedNode } from '../model/exclusions.ts';
import { sortCluster } from '../model/order.ts';
import type { ClusterIndex } from '../rules/cluster-index.ts';
import { weighUse } from './real-use.ts';
import {
  imbalanceOf,
  type NodeWeight,
  type ResourceWeights,
  type WeightImbalance,
  weighLoadAverage,
} from './weight.ts';

/** A node that takes part in balancing: it is online, has stats and is not excluded. */
export interface Participant extends NodeWeight {
  readonly node: OnlineNode;
  /** The node's running guests that may move. */
  readonly movable: readonly Guest[];
}

/** A load that goes from one node to another. */
export interface Transfer {
  readonly load: Load;
  readonly source: Participant;
  readonly target: Participant;
}

export interface Weights {
  /** The participants, sorted by name. */
  readonly nodes: readonly Participant[];
  readonly imbalance: WeightImbalance;
}

/** The nodes' weights by one measure of their CPU load. */
export interface Weighing extends Weights {
  /** Predicts the weights after transfers. */
  after(transfers: readonly Transfer[]): Weights;
}

export interface Weighings {
  /** Whether a node is overloaded by either measure. */
  readonly hasOverload: boolean;
  /** The weights of pve-cslb. They are undefined during an overload, when they make no sense. */
  readonly byLoadAverage: Weighing | undefined;
  readonly byUse: Weighing;
}

export function weighCluster(
  { cluster, settings }: ClusterIndex,
  movable: readonly Guest[],
  shares: ResourceWeights,
): Weighings {
  const movableByNode = Map.groupBy(movable, ({ node }) => node);
  const includedNodes = onlineNodes(withRunningMigrations(sortCluster(cluster))).filter(
    ({ name }) => !isExcludedNode(name, settings.exclusions),
  );
  function weighingBy(weigh: typeof weighUse): Weighing {
    function after(transfers: readonly Transfer[]): Weights {
      const nodes = includedNodes.map((node) => ({
        node,
        movable: movableByNode.get(node.name) ?? [],
        ...weigh(node, changeOn(node, transfers), shares),
      }));
      return { nodes, imbalance: imbalanceOf(nodes, settings.tolerance) };
    }
    return { ...after([]), after };
  }
  const [byLoadAverage, byUse] = [weighingBy(weighLoadAverage), weighingBy(weighUse)];
  const hasOverload = [byLoadAverage, byUse].some(hasOverloadedNode);
  return { hasOverload, byLoadAverage: hasOverload ? undefined : byLoadAverage, byUse };
}

export function hasOverloadedNode({ nodes }: Weights): boolean {
  return nodes.some(({ overloaded }) => overloaded);
}

/** Returns the load that a node gains by the transfers. It is negative for a source. */
export function changeOn(node: OnlineNode, transfers: readonly Transfer[]): Load {
  return sumOfLoads(
    transfers.flatMap(({ load, source, target }) => {
      if (target.node === node) return [load];
      return source.node === node ? [{ busyCpus: -load.busyCpus, memoryBytes: -load.memoryBytes }] : [];
    }),
  );
}
