import { indexBy } from '../../../lib/collections.ts';
import { comparedNodeLoad } from '../../load/load.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { AcceptedCpuSpread, BalanceSettings } from '../../model/plan.ts';
import { HARMLESS_LOAD } from '../../model/thresholds.ts';
import { countedNodes, type Problem } from '../problem/problem.ts';
import { balancingThreshold } from '../problem/spread-goals.ts';
import { at } from '../problem/typed-arrays.ts';
import { absorbsPeaks, BYTES_PER_BASE_PRICE } from './contention.ts';
import { findLastingGaps, hasOldGap, hasPersistentGap } from './lasting-gaps.ts';
import { buildTimeline, type Timeline } from './timeline.ts';

/** Classifies the current CPU spread, based on the CPU history. */
export interface CpuAssessment {
  readonly timeline: Timeline;
  /** Whether the spread is wide enough, and has lasted long enough, to justify migrations. */
  readonly isLasting: boolean;
  /** Whether CPU load is steady enough for the search to balance it by its averages, like memory. */
  readonly isSteady: boolean;
}

/** Classifies the CPU spread. Returns undefined if there is no CPU history or the CPU weight is 0. */
export function assessCpu(cluster: Cluster, settings: BalanceSettings): CpuAssessment | undefined {
  const { weights, tolerance, targetSpread } = settings;
  if (cluster.cpuHistory === undefined || weights.cpu === 0) return undefined;
  const timeline = buildTimeline(cluster, cluster.cpuHistory, settings);
  const loads = countedNodes(cluster, settings)
    .filter((_, position) => timeline.nodes.some(({ node }) => node === position))
    .map((node) => comparedNodeLoad(node).busyCpus / node.stats.cpuThreads);
  const spread = Math.max(...loads) - Math.min(...loads);
  const threshold = balancingThreshold(settings, 'cpu');
  const { nodes } = timeline;
  const hasBursts = nodes.some(({ burst, capacity }) => burst > targetSpread * capacity);
  const isLasting =
    spread > threshold &&
    !timeline.hasRecentGap &&
    (hasBursts ? findLastingGaps(nodes, threshold).length > 0 : hasPersistentGap(nodes, threshold));
  return { timeline, isLasting, isSteady: !hasBursts && (isLasting || spread <= tolerance) };
}

/** Says why a CPU spread above the tolerance is left as it is. */
export function whyCpuIsAccepted(
  { nodes, isComplete }: Timeline,
  { tolerance }: BalanceSettings,
): AcceptedCpuSpread {
  if (!isComplete) return 'Unknown';
  if (!hasOldGap(nodes, tolerance)) return 'Burst';
  return nodes.some(({ recent, capacity }) => Math.max(...recent) > HARMLESS_LOAD * capacity)
    ? 'NotWorthwhile'
    : 'Harmless';
}

/**
 * The extra migration cost of a guest whose bursts use all CPUs of its node. Smaller bursts cost
 * proportionally less.
 */
const BURST_COST_BYTES = 8 * BYTES_PER_BASE_PRICE;

/**
 * Adjusts the problem so that the search prefers fewer migrations, guests with steady load, and targets that
 * can absorb a guest's peaks.
 */
export function withPeaks(problem: Problem, { nodes, useOf }: Timeline): Problem {
  const timelines = indexBy(nodes, ({ node }) => node);
  const sourceOf = (unit: number) => timelines.get(at(problem.origin, unit));
  // The results are cached, because the search makes millions of calls. 0 means not computed yet.
  const verdicts = new Int8Array(problem.units.length * problem.nodes.length);
  return {
    ...problem,
    migrationCost: Float64Array.from(problem.units, (moved, unit) => {
      const burst = useOf(moved).burst / (sourceOf(unit)?.capacity ?? Number.POSITIVE_INFINITY);
      return at(problem.migrationCost, unit) + BYTES_PER_BASE_PRICE + burst * BURST_COST_BYTES;
    }),
    absorbsPeaks(unit, node) {
      const pair = unit * problem.nodes.length + node;
      if (verdicts[pair] === 0) {
        const [moved, source, target] = [problem.units[unit], sourceOf(unit), timelines.get(node)];
        verdicts[pair] = moved && source && target && !absorbsPeaks(useOf(moved), source, target) ? -1 : 1;
      }
      return verdicts[pair] === 1;
    },
  };
}
