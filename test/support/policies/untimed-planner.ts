import { makePlan } from '../../../src/balancing/planner.ts';
import type { Planner } from '../../../src/plan-worker/planner.ts';

/** A planner without the limit of CPU time, with which a slow machine would cut a search short and get another plan. */
export const untimedPlanner: Planner = {
  async compute(cluster, settings, { signal }) {
    signal.throwIfAborted();
    return makePlan(cluster, settings);
  },
};
