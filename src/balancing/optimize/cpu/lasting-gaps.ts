import { ascending, descending, sumBy } from '../../../lib/collections.ts';
import { mean } from '../../load/statistics.ts';
import { HOUR_INTERVALS } from '../../model/cpu-history.ts';
import { HOT_LOAD } from '../../model/thresholds.ts';
import { at } from '../problem/typed-arrays.ts';
import { latestLoad, type NodeTimeline } from './timeline.ts';

/** A difference between the CPU loads of two nodes that is not just a burst. */
export interface LastingGap {
  readonly busy: NodeTimeline;
  readonly idle: NodeTimeline;
  /** The period in which the gap has lasted. */
  readonly period: 'recent' | 'day';
  /** The sustained difference in CPU utilisation, as a fraction. */
  readonly size: number;
}

/** Narrowing a gap by less than this fraction of the tolerance, 5 points by default, is not worth a migration. */
export const MIN_NARROWING_FRACTION = 0.25;

/**
 * The fraction of five-minute intervals that are ignored as outliers when measuring a gap over a whole day.
 */
const OUTLIER_FRACTION = 0.1;
/** The minimum history length for detecting a gap that lasts all day. */
const MIN_DAY_INTERVALS = 12 * HOUR_INTERVALS;

/**
 * Whether the CPU utilisation of some pair of nodes differed by more than `threshold` in every recent
 * interval.
 */
export function hasPersistentGap(nodes: readonly NodeTimeline[], threshold: number): boolean {
  return nodes.some((busy) =>
    nodes.some((idle) => Math.min(...differences(busy, idle, 'recent')) > threshold),
  );
}

/**
 * Finds the lasting gaps that exceed `threshold`, widest first. With bursty guests, there is nearly always a
 * momentary gap between some two nodes. A gap therefore counts only if it lasted nearly all day, or if the
 * busy node is a hot spot.
 *
 * A node is a hot spot if it was above `HOT_LOAD` in every recent interval. It is also a hot spot if it
 * stayed so far above the other nodes' average that a burst cannot explain the difference.
 */
export function findLastingGaps(nodes: readonly NodeTimeline[], threshold: number): readonly LastingGap[] {
  const idlestFirst = nodes
    .map((node) => ({ node, load: mean([...node.recent]) / node.capacity }))
    .sort(ascending(({ load }) => load));
  const total = sumBy(idlestFirst, ({ load }) => load);
  const gaps = idlestFirst.flatMap(({ node: busy, load }) => {
    const sustained = Math.min(...busy.recent) / busy.capacity;
    const aboveOthers = sustained - busy.passingSurge / busy.capacity - (total - load) / (nodes.length - 1);
    return idlestFirst
      .filter((other) => load - other.load > threshold && latestLoad(other.node) < latestLoad(busy))
      .flatMap(({ node: idle, load: idleLoad }): readonly LastingGap[] => [
        { busy, idle, period: 'recent', size: isHot(busy) ? sustained - idleLoad : aboveOthers },
        { busy, idle, period: 'day', size: dayLongGap(busy, idle) },
      ]);
  });
  return gaps.filter(({ size }) => size > threshold).sort(descending(({ size }) => size));
}

/** A gap that every one of this many hours has had is no burst, even if it does not justify a migration. */
const OLD_GAP_HOURS = 3;

/** Whether some pair of nodes differed by more than `threshold` in each of the last hours, on average. */
export function hasOldGap(nodes: readonly NodeTimeline[], threshold: number): boolean {
  if (nodes.some(({ day }) => day.length < OLD_GAP_HOURS * HOUR_INTERVALS)) return false;
  const hourlyLoads = nodes.map(({ day, capacity }) =>
    Array.from(
      { length: OLD_GAP_HOURS },
      (_, hour) => mean([...day.subarray(hour * HOUR_INTERVALS, (hour + 1) * HOUR_INTERVALS)]) / capacity,
    ),
  );
  return hourlyLoads.some((busy) =>
    hourlyLoads.some((idle) => busy.every((load, hour) => load - (idle[hour] ?? 0) > threshold)),
  );
}

export function isHot({ recent, capacity }: NodeTimeline): boolean {
  return Math.min(...recent) >= HOT_LOAD * capacity;
}

function dayLongGap(busy: NodeTimeline, idle: NodeTimeline): number {
  if (busy.day.length < MIN_DAY_INTERVALS) return 0;
  return at(differences(busy, idle, 'day').sort(), Math.floor(OUTLIER_FRACTION * busy.day.length));
}

function differences(busy: NodeTimeline, idle: NodeTimeline, period: LastingGap['period']): Float64Array {
  return busy[period].map((cpus, age) => cpus / busy.capacity - at(idle[period], age) / idle.capacity);
}
