import { sumBy } from '../../../lib/collections.ts';
import { matchesAnyGlob } from '../../../lib/text/glob.ts';
import { comparedLoad, comparedNodeLoad, mergedMemoryBytes } from '../../load/load.ts';
import type { ExcessPressure } from '../../load/pressure.ts';
import type { Cluster, Guest, OnlineNode } from '../../model/cluster.ts';
import { relieves } from '../../model/goals.ts';
import type { BalanceSettings, Resource } from '../../model/plan.ts';
import { at, interleaved } from './typed-arrays.ts';
import { sumsOf, type Unit } from './unit.ts';

/**
 * The capacity and usage of one resource. Memory is in bytes. CPU is in logical CPUs, multiplied by the
 * node's speed factor from `cpuSpeeds`.
 */
export interface ResourceLoad {
  readonly name: Resource;
  /** The resource's weight as a fraction of the total weight. */
  readonly share: number;
  /** The capacity of each node. Every value is positive. */
  readonly capacity: Float64Array;
  /** The total usage of each node. */
  readonly used: Float64Array;
  /** The usage of each unit on a target. */
  readonly demand: Float64Array;
  /**
   * The usage with which the spread counts each unit: `demand`, less the pages that KSM has merged on Proxmox VE 9.
   * A lower bound would leave a part of a VM on its source, so that a move would seem to split the VM in two.
   */
  readonly size: Float64Array;
}

export function cpuSpeedOf(node: string, { cpuSpeeds = [] }: Pick<BalanceSettings, 'cpuSpeeds'>): number {
  return cpuSpeeds.find(({ nodes }) => matchesAnyGlob(nodes, node))?.speed ?? 1;
}

/**
 * Returns the loads of the resources whose weight is not 0.
 *
 * @param freesNoCpu Marks the units whose move does not even out the CPU load, because their node is saturated.
 */
export function resourceLoads(
  nodes: readonly OnlineNode[],
  units: readonly Unit[],
  settings: Pick<BalanceSettings, 'weights' | 'cpuSpeeds'>,
  freesNoCpu?: readonly boolean[],
): readonly ResourceLoad[] {
  const { weights } = settings;
  const total = weights.cpu + weights.memory;
  const speedOf = (node: string) => cpuSpeedOf(node, settings);
  const busyCpus = sumsOf(units, (guest) => comparedLoad(guest).busyCpus * speedOf(guest.node));
  const cpu: ResourceLoad = {
    name: 'cpu',
    share: weights.cpu / total,
    capacity: Float64Array.from(nodes, ({ name, stats }) => stats.cpuThreads * speedOf(name)),
    used: Float64Array.from(nodes, (node) => comparedNodeLoad(node).busyCpus * speedOf(node.name)),
    demand: busyCpus,
    size: freesNoCpu ? busyCpus.map((cpus, unit) => (freesNoCpu[unit] ? 0 : cpus)) : busyCpus,
  };
  const memory: ResourceLoad = {
    name: 'memory',
    share: weights.memory / total,
    capacity: Float64Array.from(nodes, ({ stats }) => stats.memoryTotalBytes),
    used: Float64Array.from(nodes, (node) => comparedNodeLoad(node).memoryBytes),
    demand: sumsOf(units, (guest) => comparedLoad(guest).memoryBytes),
    size: sumsOf(units, (guest) => comparedLoad(guest).memoryBytes - mergedMemoryBytes(guest)),
  };
  return [cpu, memory].filter(({ share }) => share > 0);
}

/**
 * How much load to move off a node with high pressure stall (PSI) readings, as a fraction of the node's
 * capacity. The right amount is not known in advance, so a later plan moves more guests if the pressure
 * persists.
 */
const PRESSURE_RELIEF = 0.05;

/**
 * Returns each node's threshold, which is the usage above which guests should leave the node. A node without
 * a threshold gets Infinity.
 *
 * @param pressures Each node's PSI reading, if it exceeds the limit.
 */
export function reliefThresholds(
  { name, capacity, used }: ResourceLoad,
  isCounted: readonly boolean[],
  settings: BalanceSettings,
  pressures: readonly (ExcessPressure | undefined)[],
): Float64Array {
  const threshold = settings.relieveAbove[name];
  const isTargetOnly = !relieves(settings, name) || settings.targetOnlyThresholds?.includes(name);
  // A threshold of 100 % becomes Infinity, because predicted loads can exceed 100 %.
  return capacity.map((amount, node) => {
    if (isCounted[node] !== true) return Number.POSITIVE_INFINITY;
    const now = at(used, node);
    const full =
      threshold >= 1 ? Number.POSITIVE_INFINITY : Math.max(threshold * amount, isTargetOnly ? now : 0);
    const pressure = pressures[node];
    if (pressure === undefined) return full;
    return Math.min(full, pressure.needsRelief ? Math.max(0, now - PRESSURE_RELIEF * amount) : now);
  });
}

/** Returns the loads if all stopped guests were running and using their configured resources. */
export function loadsWithStopped(
  { guests }: Cluster,
  nodes: readonly OnlineNode[],
  units: readonly Unit[],
  loads: readonly ResourceLoad[],
): { readonly used: Float64Array; readonly demand: Float64Array } {
  const stopped = guests.filter(({ status, template }) => status === 'stopped' && !template);
  const byNode = Map.groupBy(stopped, ({ node }) => node);
  const later = loads.map(({ name, used, demand }) => {
    const sizeOf = ({ status, cpuCount, memoryMaxBytes }: Guest) =>
      status !== 'stopped' ? 0 : name === 'cpu' ? cpuCount : memoryMaxBytes;
    const ofUnits = sumsOf(units, sizeOf);
    const ofNodes = nodes.map((node) => sumBy(byNode.get(node.name) ?? [], sizeOf));
    return {
      used: used.map((amount, node) => amount + (ofNodes[node] ?? 0)),
      demand: demand.map((amount, unit) => amount + at(ofUnits, unit)),
    };
  });
  return {
    used: interleaved(later.map(({ used }) => used)),
    demand: interleaved(later.map(({ demand }) => demand)),
  };
}
