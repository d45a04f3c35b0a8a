import type { Cluster } from '../balancing/model/cluster.ts';
import type { BalanceSettings, Plan } from '../balancing/model/plan.ts';
import { makePlan } from '../balancing/planner.ts';
import type { Clock } from '../lib/clock.ts';
import { cpuTimeLimit } from './planning-time.ts';

/**
 * The maximum size (nodes × guests) for planning in the main thread. At this size, just preparing the search
 * takes 25 ms.
 */
const MAX_PROBLEM_SIZE = 50_000;
/** The minimum CPU time that a plan may use in the main thread before the attempt is abandoned. */
const MIN_CPU_MS = 50;

/**
 * The cluster size (nodes × guests) up to which planning usually finishes within `MAX_BLOCKING_MS`.
 * `MAX_BLOCKING_MS` measures elapsed time rather than CPU time, so that even a CPU-throttled pod renews its
 * Lease in time.
 */
const MAX_SEARCH_SIZE = 2_500;
const MAX_BLOCKING_MS = 1_000;
/** The fraction of time that the main thread may spend planning. A token bucket allows an initial burst. */
const MAX_DUTY_CYCLE = 0.1;
const MAX_BURST_MS = 2_000;

/** Makes a plan, or returns undefined if that would block the main thread for too long. */
export type InlinePlanner = (cluster: Cluster, settings: BalanceSettings) => Plan | undefined;

/**
 * Creates a planner that runs in the main thread, so that small clusters do not pay the memory cost of a
 * worker thread.
 */
export function createInlinePlanner(clock: Pick<Clock, 'monotonic'>, minCpuMs = MIN_CPU_MS): InlinePlanner {
  let budgetMs = MAX_BURST_MS;
  let lastEnd = clock.monotonic();
  return (cluster, settings) => {
    const size = cluster.nodes.length * cluster.guests.length;
    if (size > MAX_PROBLEM_SIZE) return undefined;
    const start = clock.monotonic();
    budgetMs = Math.min(MAX_BURST_MS, budgetMs + MAX_DUTY_CYCLE * (start - lastEnd));
    const timeoutMs = size <= MAX_SEARCH_SIZE && budgetMs >= MAX_BLOCKING_MS ? MAX_BLOCKING_MS : 0;
    const isCpuUsedUp = cpuTimeLimit(minCpuMs);
    let hasStopped = false;
    const shouldStop = (fraction = 1) => {
      hasStopped ||= clock.monotonic() - start >= fraction * timeoutMs && isCpuUsedUp(fraction);
      return hasStopped;
    };
    const plan = makePlan(cluster, settings, shouldStop);
    lastEnd = clock.monotonic();
    budgetMs = Math.max(0, budgetMs - (lastEnd - start));
    return hasStopped ? undefined : plan;
  };
}
