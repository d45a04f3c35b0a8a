import { sumBy } from '../../lib/collections.ts';
import { currentLoad, freedMemoryBytes, mergedMemoryBytes } from '../load/load.ts';
import { NOTICEABLE_CPU_SHARE } from '../load/minimum-gain.ts';
import { type Guest, hasAverageCpu, type Load, type OnlineNode } from '../model/cluster.ts';
import type { Resource } from '../model/plan.ts';
import {
  FULL_CAPACITY,
  SATURATED_SHARE,
  SHORT_SHARE,
  STRAIGHT_ABOVE_CPU,
  STRAIGHT_ABOVE_MEMORY,
} from '../model/thresholds.ts';
import { type NodeWeight, type ResourceWeights, roundHalfEven } from './weight.ts';

/** Applies pve-cslb's formula to what the nodes really use (docs/development/decisions/cslb.md#real-use). */

/** Fractions of a node's logical CPUs and of its memory. They may exceed 1. */
type Use = Readonly<Record<Resource, number>>;

/** The use at which a resource has run out. */
const EXHAUSTED_USE: Use = { cpu: SATURATED_SHARE, memory: FULL_CAPACITY };
/** This cap keeps the weights finite whatever Proxmox reports. */
const MAX_SHARE = 1e6;
/**
 * A move must also gain if its guest is larger by this factor. Loads vary between evaluations, so a move that only
 * shifts the load and its reverse could otherwise both seem to gain.
 */
const SIZE_MARGIN = 1.25;

/** Returns what a guest takes from one node to another. Its merged pages count, as they do in a node's weight. */
export function movedLoad(guest: Guest): Load {
  return {
    busyCpus: currentLoad(guest).busyCpus,
    memoryBytes: Math.max(guest.memoryBytes, freedMemoryBytes(guest) + mergedMemoryBytes(guest)),
  };
}

/**
 * Judges a move. Returns the fraction by which it lowers the combined weight of its two nodes, or 0 if it does not
 * help. Each node counts with its size, so that unequal nodes end equally full.
 */
export function gainOf(load: Load, source: OnlineNode, target: OnlineNode, shares: ResourceWeights): number {
  const [sourceUse, targetUse] = [measuredUse(source), measuredUse(target)];
  const [leavingUse, arrivingUse] = [useOn(source, load), useOn(target, load)];
  const sourcePart = {
    cpu: shareOfPair(source.stats.cpuThreads, target.stats.cpuThreads),
    memory: shareOfPair(source.stats.memoryTotalBytes, target.stats.memoryTotalBytes),
  };
  const sourceShares = { cpu: shares.cpu * sourcePart.cpu, memory: shares.memory * sourcePart.memory };
  const targetShares = { cpu: shares.cpu - sourceShares.cpu, memory: shares.memory - sourceShares.memory };
  const pairWeightAt = (factor: number) =>
    weightAt(addUse(sourceUse, leavingUse, -factor), sourceShares) +
    weightAt(addUse(targetUse, arrivingUse, factor), targetShares);
  const weightBefore = pairWeightAt(0);
  return pairWeightAt(SIZE_MARGIN) < weightBefore ? 1 - pairWeightAt(1) / weightBefore : 0;
}

/** Returns the combined weight of nodes after a change of each one's load. Each counts with its size, as in `gainOf`. */
export function weighByCapacity(
  nodes: readonly OnlineNode[],
  changeOn: (node: OnlineNode) => Load,
  shares: ResourceWeights,
): number {
  const cpus = sumBy(nodes, ({ stats }) => stats.cpuThreads);
  const bytes = sumBy(nodes, ({ stats }) => stats.memoryTotalBytes);
  return sumBy(nodes, (node) =>
    weightAt(addUse(measuredUse(node), useOn(node, changeOn(node))), {
      cpu: shares.cpu * shareOf(node.stats.cpuThreads, cpus),
      memory: shares.memory * shareOf(node.stats.memoryTotalBytes, bytes),
    }),
  );
}

/** Weighs a node by its lasting use, after a change of its load. */
export function weighUse(node: OnlineNode, change: Load, shares: ResourceWeights): NodeWeight {
  const use = addUse(lastingUse(node), useOn(node, change));
  return { weight: roundHalfEven(weightAt(use, shares)), overloaded: exhaustedAt(use, shares).length > 0 };
}

/** Returns the resources that a node has run out of, among those that have a weight. */
export function exhaustedResources(node: OnlineNode, shares: ResourceWeights): readonly Resource[] {
  return exhaustedAt(lastingUse(node), shares);
}

/** Whether a node would hardly notice the loss of a load, and would still be short of CPU without it. */
export function staysShortOfCpu(node: OnlineNode, load: Load): boolean {
  const { cpu } = useOn(node, load);
  return cpu < NOTICEABLE_CPU_SHARE && lastingUse(node).cpu - cpu > SHORT_SHARE;
}

export function isShortOf(resource: Resource, node: OnlineNode): boolean {
  return lastingUse(node)[resource] > SHORT_SHARE;
}

/** Whether a node has enough free CPUs for a further load. */
export function hasCpusFor(load: Load, node: OnlineNode): boolean {
  return measuredUse(node).cpu + useOn(node, load).cpu < FULL_CAPACITY;
}

export function useOn({ stats }: OnlineNode, { busyCpus, memoryBytes }: Load): Use {
  return { cpu: shareOf(busyCpus, stats.cpuThreads), memory: shareOf(memoryBytes, stats.memoryTotalBytes) };
}

/**
 * Returns a node's use once the running migrations have ended, so that a plan does not repeat their work. The CPU use may
 * be an average (see `hasAverageCpu`), and counts only up to `maxCpuShare`.
 */
function measuredUse(node: OnlineNode, maxCpuShare = 1): Use {
  const { cpuUsedShare, memoryUsedBytes, ksmSharedBytes, memoryTotalBytes } = node.stats;
  // What KSM saves counts as further memory that is in use. A node of unknown size has no room.
  const memory =
    1 -
    shareOf(
      memoryTotalBytes - Math.min(memoryTotalBytes, memoryUsedBytes),
      memoryTotalBytes + ksmSharedBytes,
    );
  const use = { cpu: Math.min(maxCpuShare, cpuUsedShare), memory };
  return node.loadShift === undefined ? use : addUse(use, useOn(node, node.loadShift));
}

/**
 * Returns a node's use without a spike. A single reading of its CPUs counts only as far as the mean of the three load
 * averages confirms it. The last minute is enough to confirm that the CPUs have run out.
 */
function lastingUse(node: OnlineNode): Use {
  if (hasAverageCpu(node.stats)) return measuredUse(node);
  const { loadAverage, cpuThreads } = node.stats;
  const [one, five, fifteen] = loadAverage;
  const confirmedCpus = one >= EXHAUSTED_USE.cpu * cpuThreads ? one : (one + five + fifteen) / 3;
  return measuredUse(node, shareOf(confirmedCpus, cpuThreads));
}

function exhaustedAt(use: Use, shares: ResourceWeights): readonly Resource[] {
  return (['cpu', 'memory'] as const).filter((name) => shares[name] > 0 && use[name] >= EXHAUSTED_USE[name]);
}

function weightAt({ cpu, memory }: Use, shares: ResourceWeights): number {
  return (
    shares.cpu * totalToFreeRatio(cpu, STRAIGHT_ABOVE_CPU) * 100 +
    shares.memory * totalToFreeRatio(memory, STRAIGHT_ABOVE_MEMORY) * 100
  );
}

/** Returns pve-cslb's ratio of total to free capacity. Above `straightAbove`, it follows its tangent, and so stays finite. */
function totalToFreeRatio(usedShare: number, straightAbove: number): number {
  const ratio = 1 / (1 - Math.min(usedShare, straightAbove));
  return ratio + Math.max(0, usedShare - straightAbove) * ratio * ratio;
}

/** The result is at least 0, because the loads of nodes and of guests are measured differently. */
function addUse(use: Use, change: Use, factor = 1): Use {
  return {
    cpu: Math.max(0, use.cpu + factor * change.cpu),
    memory: Math.max(0, use.memory + factor * change.memory),
  };
}

function shareOf(amount: number, size: number): number {
  return Math.min(MAX_SHARE, amount / Math.max(1, size));
}

function shareOfPair(size: number, otherSize: number): number {
  return 1 / (1 + shareOf(otherSize, size));
}
