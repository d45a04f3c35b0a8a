import { makePlan } from '../../../src/balancing/planner.ts';
import type { Planner } from '../../../src/plan-worker/planner.ts';

/** Plans without a limit of CPU time, so that a slow machine gets the same plan as a fast machine. */
export const untimedPlanner: Planner = {
  async compute(cluster, settings, { signal }) {
    signal.throwIfAborted();
    return makePlan(cluster, settings);
  },
};
