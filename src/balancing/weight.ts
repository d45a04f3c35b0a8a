import type { Guest, NodeFigures } from './cluster.ts';
import type { BalanceSettings, Resource } from './plan.ts';

/** How much CPU and memory count in a weight. The two add up to 1. */
export type WeightShares = Readonly<Record<Resource, number>>;

/** A node's load as CSLB measures it: CPU in megahertz, and memory in bytes, as much as would be used if KSM did not share pages. */
export type NodeLoad = Readonly<Record<Resource, { readonly total: number; readonly used: number }>>;

export interface NodeWeight {
  /** A whole number, at most `Number.MAX_SAFE_INTEGER`. */
  readonly weight: number;
  readonly overloaded: boolean;
}

/**
 * A resource with nothing free counts as if 1 % of it were free: its capacity is then 100 times what is free
 * (docs/development/decisions/overloaded-nodes.md).
 */
const SATURATED_RATIO = 100;
const LEAST_CPU_MHZ = 0.001;

export function weightShares(weights: BalanceSettings['weights']): WeightShares {
  const sum = weights.cpu + weights.memory;
  return { cpu: weights.cpu / sum, memory: weights.memory / sum };
}

/** CSLB assumes 1 MHz when the clock is unknown. If it is unknown on all nodes, they still compare by their cores. */
export function cpuMhz(figures: NodeFigures): number {
  return figures.cpuMhz > 0 ? figures.cpuMhz : 1;
}

export function nodeLoad(figures: NodeFigures): NodeLoad {
  const mhz = cpuMhz(figures);
  const cores = hasCountedCores(figures) ? figures.cpuCores : figures.cpuThreads;
  const [one, five, fifteen] = figures.loadAverage;
  return {
    cpu: { total: mhz * cores, used: mhz * ((one + five + fifteen) / 3) },
    memory: { total: figures.memoryTotalBytes, used: figures.memoryUsedBytes + figures.ksmSharedBytes },
  };
}

/** PVE counts cores by `physical id`. ARM has none, and no flags: PVE then reports 1 core, or fewer cores than sockets. */
function hasCountedCores({ cpuCores, cpuSockets, cpuFlags }: NodeFigures): boolean {
  return cpuCores >= Math.max(1, cpuSockets) && (cpuCores > 1 || cpuFlags.length > 0);
}

export function freeOf({ total, used }: NodeLoad[Resource]): number {
  return total - used;
}

/**
 * Adds its weight to each node. A node is overloaded when a resource that counts has nothing free. CSLB's formula would give
 * it a negative weight. Instead it weighs as much as with 1 % free, and at least as much as the heaviest node that is not
 * overloaded.
 */
export function weighNodes<Node extends { readonly load: NodeLoad }>(
  nodes: readonly Node[],
  shares: WeightShares,
): (Node & NodeWeight)[] {
  const weighed = nodes.map((node) => {
    const weight = nodeWeight(node.load, shares, Number.POSITIVE_INFINITY);
    // A larger weight means that nothing is free within the precision of the figures. NaN also fails this comparison.
    return { ...node, weight, overloaded: !(weight <= Number.MAX_SAFE_INTEGER) };
  });
  const heaviest = weighed.reduce(
    (most, { weight, overloaded }) => (overloaded ? most : Math.max(most, weight)),
    0,
  );
  return weighed.map((node) =>
    node.overloaded
      ? { ...node, weight: Math.max(heaviest, nodeWeight(node.load, shares, SATURATED_RATIO)) }
      : node,
  );
}

/** @param most The highest ratio of a capacity to what is free of it. It also counts where nothing is free. */
function nodeWeight(load: NodeLoad, shares: WeightShares, most: number): number {
  const partOf = (resource: Resource) => {
    const free = freeOf(load[resource]);
    const ratio = load[resource].total / free;
    // A share of 0 times an infinite ratio would be NaN.
    return shares[resource] === 0 ? 0 : shares[resource] * (free > 0 && ratio < most ? ratio : most) * 100;
  };
  return roundHalfEven(partOf('cpu') + partOf('memory'));
}

/** CSLB's estimate of the CPU that a guest uses on a node with this clock. */
export function guestCpuMhz(guest: Guest, nodeMhz: number): number {
  return nodeMhz * guest.cpuUsedShare;
}

/** CSLB's weight of a running guest: how much of its own CPUs and memory it uses, at most `Number.MAX_SAFE_INTEGER`. */
export function guestWeight(guest: Guest, nodeMhz: number, shares: WeightShares): number {
  const cpu = usedShare(Math.max(guestCpuMhz(guest, nodeMhz), LEAST_CPU_MHZ), nodeMhz * guest.cpuCount);
  const memory = usedShare(guest.memoryBytes, guest.memoryMaxBytes);
  const weight = roundHalfEven(shares.cpu * cpu * 100 + shares.memory * memory * 100);
  return Math.min(weight, Number.MAX_SAFE_INTEGER);
}

// A guest of unknown size counts as fully used, so that CSLB does not pick it as the lightest.
function usedShare(used: number, size: number): number {
  const share = used / size;
  if (!(size > 0) || Number.isNaN(share)) return 1;
  return Math.min(share, Number.MAX_SAFE_INTEGER);
}

/** Rounds to a whole number, halves to the even one: 0.5 to 0, 1.5 to 2. CSLB's weights are rounded this way. */
export function roundHalfEven(value: number): number {
  const below = Math.floor(value);
  // Exact: doubles with a fraction are below 2^52, where subtracting the floor loses nothing.
  const fraction = value - below;
  if (fraction < 0.5) return below;
  if (fraction > 0.5) return below + 1;
  return below % 2 === 0 ? below : below + 1;
}
