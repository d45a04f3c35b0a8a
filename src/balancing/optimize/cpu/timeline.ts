import { getOrCreate } from '../../../lib/collections.ts';
import { comparedLoad, comparedNodeLoad, sumOfLoads } from '../../load/load.ts';
import type { Cluster, Guest } from '../../model/cluster.ts';
import {
  addSeries,
  type CpuHistory,
  INTERVAL_MS,
  isKnownAt,
  knownIntervals,
  LASTING_INTERVALS,
  summarizeSeries,
} from '../../model/cpu-history.ts';
import { isDrained } from '../../model/exclusions.ts';
import type { BalanceSettings } from '../../model/plan.ts';
import { countedNodes } from '../problem/problem.ts';
import { cpuSpeedOf } from '../problem/resource-load.ts';
import { at } from '../problem/typed-arrays.ts';
import { type Unit, unitGuests } from '../problem/unit.ts';

/**
 * The combined CPU history of a set of guests. Values are busy CPUs, multiplied by the node's speed factor
 * from `cpuSpeeds`. Arrays have one value per five-minute interval, newest first.
 */
export interface CpuUse {
  /**
   * The usage over the whole history. Intervals before a guest's first sample use that guest's mean usage.
   */
  readonly day: Float64Array;
  /** The usage in the last `LASTING_INTERVALS`. Intervals before a guest's first sample count as 0. */
  readonly recent: Float64Array;
  /**
   * The largest burst (a temporary rise in load) of any guest. If a guest's history has not been read yet,
   * its bursts are assumed to use all its CPUs.
   */
  readonly burst: number;
  /**
   * The largest surge of any guest. A surge is a rise in load that is ongoing (see `SeriesSummary.surge`).
   */
  readonly surge: number;
  /** The largest surge that is expected to end, because the same guest has had bursts of that size before. */
  readonly passingSurge: number;
}

/** The CPU history that a node would have if its current guests had always run on it. */
export interface NodeTimeline extends CpuUse {
  /** The node's position in `Problem.nodes`. */
  readonly node: number;
  readonly capacity: number;
}

export interface Timeline {
  /** The nodes that should be evenly loaded, which excludes drained ones. */
  readonly nodes: readonly NodeTimeline[];
  /** Whether the history was read for all guests, and is long enough to detect lasting load. */
  readonly isComplete: boolean;
  /**
   * Whether a guest's history has a gap where the last `LASTING_INTERVALS` start. The operator's own samples
   * close such a gap within that time.
   */
  readonly hasRecentGap: boolean;
  useOf(unit: Unit): CpuUse;
}

/** A source of CPU load: a guest, or a node's own overhead. */
interface Consumer {
  readonly key: number | string;
  readonly averageCpus: number;
  /** The guest's CPU count if its history was not read yet, and otherwise 0. */
  readonly unreadCpus: number;
}

const NO_SERIES = new Float32Array();

export function buildTimeline(cluster: Cluster, history: CpuHistory, settings: BalanceSettings): Timeline {
  const length = [...history.series.values()].reduce((most, each) => Math.max(most, knownIntervals(each)), 1);
  const consumersOf = (guests: readonly Guest[]): readonly Consumer[] =>
    guests
      .filter(({ status }) => status !== 'stopped')
      .map((guest) => ({
        key: guest.vmid,
        averageCpus: comparedLoad(guest).busyCpus,
        unreadCpus: history.unread.has(guest.vmid) ? guest.cpuCount : 0,
      }));
  const sumOf = (consumers: readonly Consumer[], speed: number): CpuUse => {
    const [day, recent] = [new Float64Array(length), new Float64Array(LASTING_INTERVALS)];
    let [burst, surge, passingSurge] = [0, 0, 0];
    for (const { key, averageCpus, unreadCpus } of consumers) {
      const series = history.series.get(key) ?? NO_SERIES;
      const summary = summarizeSeries(series);
      addSeries(day, series, speed, summary.mean ?? averageCpus);
      addSeries(recent, series, speed, 0);
      burst = Math.max(burst, speed * Math.max(unreadCpus, summary.burst));
      surge = Math.max(surge, speed * summary.surge);
      const passing = unreadCpus > 0 ? averageCpus : Math.min(summary.surge, summary.burst);
      passingSurge = Math.max(passingSurge, speed * passing);
    }
    return { day, recent, burst, surge, passingSurge };
  };
  const byNode = Map.groupBy(cluster.guests, ({ node, migratingTo }) => migratingTo ?? node);
  const nodes = countedNodes(cluster, settings).flatMap((online, node) => {
    const { name, stats } = online;
    if (isDrained(name, settings.placement)) return [];
    const guests = byNode.get(name) ?? [];
    const averageCpus = comparedNodeLoad(online).busyCpus - sumOfLoads(guests.map(comparedLoad)).busyCpus;
    const speed = cpuSpeedOf(name, settings);
    const use = sumOf([{ key: name, averageCpus, unreadCpus: 0 }, ...consumersOf(guests)], speed);
    return [{ ...use, node, capacity: stats.cpuThreads * speed }];
  });
  const lacksSeries = ({ vmid, status, uptimeSeconds }: Guest) =>
    status === 'running' && uptimeSeconds * 1_000 > 2 * INTERVAL_MS && !history.series.has(vmid);
  const hasRecentGap = cluster.guests.some((guest) => startsInGap(guest, history));
  const isRead = history.unread.size === 0 && !cluster.guests.some(lacksSeries);
  const uses = new Map<Unit, CpuUse>();
  return {
    nodes,
    isComplete: length >= LASTING_INTERVALS && isRead && !hasRecentGap,
    hasRecentGap,
    useOf: (unit) =>
      getOrCreate(uses, unit, () =>
        sumOf(consumersOf(unitGuests(unit)), cpuSpeedOf(unit.guest.node, settings)),
      ),
  };
}

/**
 * Whether a running guest's load is unknown at the start of the last `LASTING_INTERVALS`. If the guest has
 * started since then, only its uptime counts, less the two intervals that its first sample may take.
 */
function startsInGap({ vmid, status, uptimeSeconds }: Guest, history: CpuHistory): boolean {
  const series = history.series.get(vmid);
  const age = Math.min(LASTING_INTERVALS - 1, Math.floor((uptimeSeconds * 1_000) / INTERVAL_MS) - 2);
  return status === 'running' && series !== undefined && age > 0 && !isKnownAt(series, age);
}

/** Returns the node's timeline with the CPU usage `use` added (`sign` is 1) or removed (`sign` is -1). */
export function withUse(node: NodeTimeline, use: CpuUse, sign: 1 | -1): NodeTimeline {
  return {
    ...node,
    day: node.day.map((cpus, age) => cpus + sign * at(use.day, age)),
    recent: node.recent.map((cpus, age) => cpus + sign * at(use.recent, age)),
    surge: Math.max(node.surge, use.surge),
    passingSurge: Math.max(node.passingSurge, use.passingSurge),
  };
}

/** Returns the fraction of the node's CPUs that was busy in the last interval. */
export function latestLoad({ day, capacity }: NodeTimeline): number {
  return at(day, 0) / capacity;
}
