import type { Cluster } from '../balancing/model/cluster.ts';
import type { BalanceSettings, Plan } from '../balancing/model/plan.ts';
import { makePlan } from '../balancing/planner.ts';
import { cpuTimeLimit, PLANNING_CPU_MS } from './planning-time.ts';

/** Makes all plans of this process. Callers need not know which thread makes a plan. */
export interface Planner {
  /** Makes a plan. Rejects with the signal's reason if the signal is aborted first. */
  compute(cluster: Cluster, settings: BalanceSettings, request: PlanningTurn): Promise<Plan>;
}

export interface PlanningTurn {
  /** The key for fair queuing, such as a namespace. The least recently served tenant goes first. */
  readonly tenant: string;
  /** Aborted when the plan is not wanted any more. */
  readonly signal: AbortSignal;
}

/**
 * Returns a planner that blocks the calling thread. This is fine for CLI commands, which have no other work to do.
 * @param onSearching Is called often during a search, which lets no timer run.
 */
export function createBlockingPlanner(onSearching?: () => void): Planner {
  return {
    async compute(cluster, settings, { signal }) {
      signal.throwIfAborted();
      const isOutOfTime = cpuTimeLimit(PLANNING_CPU_MS);
      return makePlan(cluster, settings, (fraction) => {
        onSearching?.();
        return isOutOfTime(fraction);
      });
    },
  };
}

export const blockingPlanner = createBlockingPlanner();
