import { freedMemoryBytes } from '../load/load.ts';
import { mean, sampleDeviation } from '../load/statistics.ts';
import type { Guest, Load, NodeStats, OnlineNode } from '../model/cluster.ts';
import type { BalanceSettings, Imbalance, Resource } from '../model/plan.ts';

/** How much CPU and memory each contribute to a weight, which is Cslb's load score. The two add up to 1. */
export type ResourceWeights = Readonly<Record<Resource, number>>;

export interface NodeWeight {
  /** An integer of at most `Number.MAX_SAFE_INTEGER`. */
  readonly weight: number;
  readonly overloaded: boolean;
}

/** A node of this weight has practically no capacity left. */
const MAX_WEIGHT = 100_000;
/** pve-cslb counts an idle guest with a trace of CPU use, which decides how a weight is rounded. */
const MIN_CPU_SHARE = 1e-7;

export function normalizeWeights(weights: BalanceSettings['weights']): ResourceWeights {
  const sum = weights.cpu + weights.memory;
  return { cpu: weights.cpu / sum, memory: weights.memory / sum };
}

function coresOf(stats: NodeStats): number {
  return hasCountedCores(stats) ? stats.cpuCores : stats.cpuThreads;
}

/**
 * Whether PVE's core count is plausible. PVE counts cores by the `physical id` in `/proc/cpuinfo`, which ARM
 * lacks. For an ARM node, PVE therefore reports either one core without CPU flags, or fewer cores than
 * sockets.
 */
function hasCountedCores({ cpuCores, cpuSockets, cpuFlags }: NodeStats): boolean {
  return cpuCores >= Math.max(1, cpuSockets) && (cpuCores > 1 || cpuFlags.length > 0);
}

/** Returns the cores that the mean of a node's three load averages leaves free. The result may be negative. */
export function freeCores(stats: NodeStats): number {
  const [one, five, fifteen] = stats.loadAverage;
  return coresOf(stats) - (one + five + fifteen) / 3;
}

/**
 * Weighs a node as pve-cslb does, after a change of its load. Memory counts as if KSM saved nothing. The formula has no
 * result once a resource with a weight has run out, and the node is then overloaded.
 */
export function weighLoadAverage({ stats }: OnlineNode, change: Load, shares: ResourceWeights): NodeWeight {
  const { memoryTotalBytes, memoryUsedBytes, ksmSharedBytes } = stats;
  function weighResource(share: number, total: number, freeAmount: number): number {
    if (share === 0) return 0;
    return freeAmount > 0 ? share * Math.max(1, total / freeAmount) * 100 : Number.POSITIVE_INFINITY;
  }
  const freeBytes = memoryTotalBytes - memoryUsedBytes - ksmSharedBytes;
  const weight =
    weighResource(shares.cpu, coresOf(stats), freeCores(stats) - change.busyCpus) +
    weighResource(shares.memory, memoryTotalBytes, freeBytes - change.memoryBytes);
  return weight < MAX_WEIGHT
    ? { weight: roundHalfEven(weight), overloaded: false }
    : { weight: MAX_WEIGHT, overloaded: true };
}

/** Returns Cslb's estimate of the memory that moves with a guest: what it uses, or what it frees if that is more. */
export function guestMemoryBytes(guest: Guest): number {
  return Math.max(guest.memoryBytes, freedMemoryBytes(guest));
}

/** Weighs a running guest by the use of its own CPUs and memory. Like pve-cslb, it divides the CPU share by the vCPUs. */
export function guestWeight(guest: Guest, shares: ResourceWeights): number {
  const cpu = utilization(Math.max(guest.cpuUsedShare, MIN_CPU_SHARE), guest.cpuCount);
  const memory = utilization(guest.memoryBytes, guest.memoryMaxBytes);
  const weight = roundHalfEven(shares.cpu * cpu * 100 + shares.memory * memory * 100);
  return Math.min(weight, Number.MAX_SAFE_INTEGER);
}

// A guest of unknown size counts as fully used, so that Cslb does not pick it as the lightest.
function utilization(usedAmount: number, size: number): number {
  const share = usedAmount / size;
  if (!(size > 0) || Number.isNaN(share)) return 1;
  return Math.min(share, Number.MAX_SAFE_INTEGER);
}

/** Rounds half to even, as pve-cslb does for weights: 0.5 becomes 0, and 1.5 becomes 2. */
export function roundHalfEven(value: number): number {
  const floor = Math.floor(value);
  // This subtraction is exact, because doubles with a fractional part are below 2^52.
  const fraction = value - floor;
  if (fraction < 0.5) return floor;
  if (fraction > 0.5) return floor + 1;
  return floor % 2 === 0 ? floor : floor + 1;
}

/** An imbalance as Cslb measures it. */
export interface WeightImbalance extends Imbalance {
  readonly mean: number;
  readonly deviation: number;
}

/** Returns the standard deviation of the node weights, relative to their mean. */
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

/** Whether Cslb considers the cluster balanced. Fewer than two nodes are always balanced. */
export function isBalanced(imbalance: WeightImbalance): boolean {
  return imbalance.value === undefined || imbalance.mean * imbalance.tolerance > imbalance.deviation;
}
