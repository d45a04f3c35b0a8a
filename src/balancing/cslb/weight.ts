import { freedMemoryBytes } from '../load/load.ts';
import { mean, sampleDeviation } from '../load/statistics.ts';
import { type Guest, type NodeStats, type OnlineNode, onlineNodes } from '../model/cluster.ts';
import { isExcludedNode } from '../model/exclusions.ts';
import { byName } from '../model/order.ts';
import type { BalanceSettings, Imbalance, Resource } from '../model/plan.ts';
import type { ClusterIndex } from '../rules/cluster-index.ts';

/** How much CPU and memory each contribute to a weight, which is CSLB's load score. The two add up to 1. */
export type ResourceWeights = Readonly<Record<Resource, number>>;

/** A node's load as CSLB measures it: CPU in megahertz, and memory in bytes before KSM deduplication. */
export type NodeLoad = Readonly<Record<Resource, { readonly total: number; readonly used: number }>>;

export interface NodeWeight {
  /** An integer of at most `Number.MAX_SAFE_INTEGER`. */
  readonly weight: number;
  readonly overloaded: boolean;
}

/**
 * The ratio of total to free capacity that is assumed for an exhausted resource, as if 1 % were free
 * (docs/development/decisions/overloaded-nodes.md).
 */
const SATURATED_RATIO = 100;
const MIN_CPU_MHZ = 0.001;

export function normalizeWeights(weights: BalanceSettings['weights']): ResourceWeights {
  const sum = weights.cpu + weights.memory;
  return { cpu: weights.cpu / sum, memory: weights.memory / sum };
}

/**
 * Returns the node's clock speed. As in pve-cslb, an unknown speed counts as 1 MHz, so that such nodes can
 * still be compared by their core counts.
 */
export function cpuMhz(stats: NodeStats): number {
  return stats.cpuMhz > 0 ? stats.cpuMhz : 1;
}

export function nodeLoad(stats: NodeStats): NodeLoad {
  const mhz = cpuMhz(stats);
  const cores = hasCountedCores(stats) ? stats.cpuCores : stats.cpuThreads;
  const [one, five, fifteen] = stats.loadAverage;
  return {
    cpu: { total: mhz * cores, used: mhz * ((one + five + fifteen) / 3) },
    memory: { total: stats.memoryTotalBytes, used: stats.memoryUsedBytes + stats.ksmSharedBytes },
  };
}

/**
 * Whether PVE's core count is plausible. PVE counts cores by the `physical id` in `/proc/cpuinfo`, which ARM
 * lacks. For an ARM node, PVE therefore reports either one core without CPU flags, or fewer cores than
 * sockets.
 */
function hasCountedCores({ cpuCores, cpuSockets, cpuFlags }: NodeStats): boolean {
  return cpuCores >= Math.max(1, cpuSockets) && (cpuCores > 1 || cpuFlags.length > 0);
}

export function freeOf({ total, used }: NodeLoad[Resource]): number {
  return total - used;
}

/**
 * Computes each node's weight. A node is overloaded if it has run out of a resource that contributes to the
 * weight. CSLB's formula would give such a node a negative weight, so the node is weighed as if 1 % were
 * free. Its weight is at least that of the heaviest node that is not overloaded.
 */
export function weighNodes<Node extends { readonly load: NodeLoad }>(
  nodes: readonly Node[],
  resourceWeights: ResourceWeights,
): (Node & NodeWeight)[] {
  const weighed = nodes.map((node) => {
    const weight = nodeWeight(node.load, resourceWeights, Number.POSITIVE_INFINITY);
    // A weight above `MAX_SAFE_INTEGER` means that practically no capacity is free. The comparison is negated
    // so that NaN also counts as overloaded.
    return { ...node, weight, overloaded: !(weight <= Number.MAX_SAFE_INTEGER) };
  });
  const heaviest = weighed.reduce(
    (limit, { weight, overloaded }) => (overloaded ? limit : Math.max(limit, weight)),
    0,
  );
  return weighed.map((node) =>
    node.overloaded
      ? { ...node, weight: Math.max(heaviest, nodeWeight(node.load, resourceWeights, SATURATED_RATIO)) }
      : node,
  );
}

/**
 * Returns a node's weight.
 *
 * @param limit The cap on the ratio of total to free capacity. It is also used for an exhausted resource.
 */
function nodeWeight(load: NodeLoad, resourceWeights: ResourceWeights, limit: number): number {
  const partOf = (resource: Resource) => {
    const free = freeOf(load[resource]);
    const ratio = load[resource].total / free;
    // Multiplying 0 by an infinite ratio would give NaN.
    return resourceWeights[resource] === 0
      ? 0
      : resourceWeights[resource] * (free > 0 && ratio < limit ? ratio : limit) * 100;
  };
  return roundHalfEven(partOf('cpu') + partOf('memory'));
}

/** Returns CSLB's estimate of the guest's CPU usage on a node with the given clock speed. */
export function guestCpuMhz(guest: Guest, nodeMhz: number): number {
  return nodeMhz * guest.cpuUsedShare;
}

/** Returns Cslb's estimate of the memory that moves with a guest. Pages that KSM has merged do not count. */
export function guestMemoryBytes(guest: Guest): number {
  return Math.max(guest.memoryBytes, freedMemoryBytes(guest));
}

/**
 * Returns CSLB's weight of a running guest, based on the utilisation of its own CPUs and memory. The result
 * is capped at `Number.MAX_SAFE_INTEGER`.
 */
export function guestWeight(guest: Guest, nodeMhz: number, resourceWeights: ResourceWeights): number {
  const cpu = utilization(Math.max(guestCpuMhz(guest, nodeMhz), MIN_CPU_MHZ), nodeMhz * guest.cpuCount);
  const memory = utilization(guest.memoryBytes, guest.memoryMaxBytes);
  const weight = roundHalfEven(resourceWeights.cpu * cpu * 100 + resourceWeights.memory * memory * 100);
  return Math.min(weight, Number.MAX_SAFE_INTEGER);
}

// A guest of unknown size counts as fully used, so that CSLB does not pick it as the lightest.
function utilization(used: number, size: number): number {
  const share = used / size;
  if (!(size > 0) || Number.isNaN(share)) return 1;
  return Math.min(share, Number.MAX_SAFE_INTEGER);
}

/** Rounds half to even, as CSLB does for weights: 0.5 becomes 0, and 1.5 becomes 2. */
export function roundHalfEven(value: number): number {
  const below = Math.floor(value);
  // This subtraction is exact, because doubles with a fractional part are below 2^52.
  const fraction = value - below;
  if (fraction < 0.5) return below;
  if (fraction > 0.5) return below + 1;
  return below % 2 === 0 ? below : below + 1;
}

/** A node that takes part in balancing: it is online, has stats and is not excluded. */
export interface Participant extends NodeWeight {
  readonly node: OnlineNode;
  readonly load: NodeLoad;
  /** The node's running guests that may move. */
  readonly movable: readonly Guest[];
}

/** Returns the participating nodes with their weights, sorted by name. */
export function findParticipants(
  { cluster, settings }: ClusterIndex,
  movable: readonly Guest[],
  resourceWeights: ResourceWeights,
): readonly Participant[] {
  const byNode = Map.groupBy(movable, ({ node }) => node);
  const participants = onlineNodes(cluster)
    .filter(({ name }) => !isExcludedNode(name, settings.exclusions))
    .sort(byName)
    .map((node) => ({ node, load: nodeLoad(node.stats), movable: byNode.get(node.name) ?? [] }));
  return weighNodes(participants, resourceWeights);
}

/** An imbalance as CSLB measures it. */
export interface WeightImbalance extends Imbalance {
  readonly mean: number;
  readonly deviation: number;
}

/** Returns the imbalance of the node weights. */
export function imbalanceOf(
  nodes: readonly Pick<NodeWeight, 'weight'>[],
  tolerance: number,
): WeightImbalance {
  const weights = nodes.map(({ weight }) => weight);
  const average = mean(weights);
  const deviation = sampleDeviation(weights);
  return {
    value: weights.length < 2 ? undefined : deviation / average,
    tolerance,
    mean: average,
    deviation,
    resources: [],
  };
}

/** Whether CSLB considers the cluster balanced. Fewer than two nodes are always balanced. */
export function isBalanced(imbalance: WeightImbalance): boolean {
  return imbalance.value === undefined || imbalance.mean * imbalance.tolerance > imbalance.deviation;
}
