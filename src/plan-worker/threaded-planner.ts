import type { Cluster } from '../balancing/model/cluster.ts';
import type { BalanceSettings, Plan } from '../balancing/model/plan.ts';
import { whenAborted } from '../lib/abort.ts';
import type { Clock } from '../lib/clock.ts';
import { messageOf } from '../lib/errors.ts';
import type { Logger } from '../lib/logger.ts';
import { createInlinePlanner, type InlinePlanner } from './inline-planner.ts';
import { blockingPlanner, type Planner } from './planner.ts';
import { type PlanningThread, startPlanningThread } from './planning-thread.ts';
import { createRoundRobinQueue } from './round-robin-queue.ts';

export interface ThreadedPlannerOptions {
  readonly clock: Pick<Clock, 'deadline' | 'monotonic'>;
  readonly logger: Logger;
  readonly startThread?: () => Promise<PlanningThread>;
  /** Makes a plan in the main thread, or returns undefined if that would take too long. */
  readonly planInline?: InlinePlanner;
}

/**
 * How long an idle worker thread is kept alive, at a cost of 15 MiB. A policy evaluation often reads more
 * guest data and then plans again, and that second plan should reuse the thread.
 */
const IDLE_MS = 10_000;

/**
 * Makes small plans in the main thread and queues the others for a worker thread, which starts on demand. A
 * failed or cancelled plan terminates the worker without affecting other plans.
 */
export function createThreadedPlanner(options: ThreadedPlannerOptions): Planner {
  const {
    clock,
    logger,
    startThread = startPlanningThread,
    planInline = createInlinePlanner(clock),
  } = options;
  const queue = createRoundRobinQueue();
  let thread: PlanningThread | undefined;
  let idle = new AbortController();

  function endThread(): void {
    thread?.end();
    thread = undefined;
  }

  async function ensureThread(): Promise<PlanningThread | undefined> {
    try {
      if (!thread) {
        thread = await startThread();
        logger.debug({}, 'Started a thread for planning');
      }
    } catch (error) {
      const fields = { error: messageOf(error) };
      logger.warn(fields, 'Cannot start a thread, so planning blocks the event loop');
    }
    return thread;
  }

  async function planInThread(
    cluster: Cluster,
    settings: BalanceSettings,
    signal: AbortSignal,
  ): Promise<Plan> {
    idle.abort();
    const started = await ensureThread();
    if (!started) return await blockingPlanner.compute(cluster, settings, { tenant: '', signal });
    const removeListener = whenAborted(signal, endThread);
    try {
      return await started.compute({ cluster, settings });
    } catch (error) {
      endThread();
      throw error;
    } finally {
      removeListener();
      idle = new AbortController();
      clock.deadline(IDLE_MS, idle.signal).then(endThread, () => undefined);
    }
  }

  return {
    async compute(cluster, settings, { tenant, signal }) {
      signal.throwIfAborted();
      return (
        planInline(cluster, settings) ??
        (await queue.enqueue(tenant, signal, () => planInThread(cluster, settings, signal)))
      );
    },
  };
}
