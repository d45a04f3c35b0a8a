import type { Cluster } from '../balancing/model/cluster.ts';
import type { BalanceSettings, Plan } from '../balancing/model/plan.ts';
import { makePlan } from '../balancing/planner.ts';
import type { Clock } from '../lib/clock.ts';
import { cpuTimeLimit } from './planning-time.ts';

/** Above this number of nodes times guests, even the preparations take too long for the main thread: 25 ms. */
const MAX_PROBLEM_SIZE = 50_000;
/** The CPU time that every plan gets. */
const MIN_CPU_MS = 50;

/**
 * Up to this number of nodes times guests, a whole search usually ends within `MAX_BLOCKING_MS`. That is clock
 * time, so that the lease is renewed in time however little CPU the pod gets.
 */
const MAX_SEARCH_SIZE = 2_500;
const MAX_BLOCKING_MS = 1_000;
/** A token bucket limits all such searches together to a fraction of the time, after an initial burst. */
const MAX_DUTY_CYCLE = 0.1;
const MAX_BURST_MS = 2_000;

/** Returns undefined if the plan takes longer than the main thread may be blocked. */
export type InlinePlanner = (cluster: Cluster, settings: BalanceSettings) => Plan | undefined;

/** Plans in the main thread, which saves an operator with a few small clusters the memory of a second one. */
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
    const plan = makePlan(cluster, settings, { shouldStop });
    lastEnd = clock.monotonic();
    budgetMs = Math.max(0, budgetMs - (lastEnd - start));
    return hasStopped ? undefined : plan;
  };
}
