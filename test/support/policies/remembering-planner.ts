import { createHash } from 'node:crypto';
import { serialize } from 'node:v8';
import type { Plan } from '../../../src/balancing/model/plan.ts';
import { blockingPlanner, type Planner } from '../../../src/plan-worker/planner.ts';

const plans = new Map<string, Plan>();
const MAX_PLANS = 5_000;
/** The uptimes at which a plan can change: each five-minute interval of the first hour, and the end of the warm-up. */
const UPTIMES_SECONDS = [...Array.from({ length: 12 }, (_, interval) => 300 * (interval + 1)), 86_400];

/**
 * A planner that caches plans by cluster and settings. Inputs repeat often in idle worlds, and in tests that
 * crash the operator at each call in turn.
 */
export const cachingPlanner: Planner = {
  async compute(cluster, settings, request) {
    const isUp = <T extends { readonly uptimeSeconds: number }>(each: T): T => ({
      ...each,
      uptimeSeconds: UPTIMES_SECONDS.filter((seconds) => each.uptimeSeconds >= seconds).length,
    });
    const alike = { ...cluster, nodes: cluster.nodes.map(isUp), guests: cluster.guests.map(isUp) };
    const key = createHash('sha256')
      .update(serialize([alike, settings]))
      .digest('base64');
    const known = plans.get(key);
    if (known !== undefined) return known;
    const plan = await blockingPlanner.compute(cluster, settings, request);
    if (plans.size >= MAX_PLANS) plans.clear();
    plans.set(key, plan);
    return plan;
  },
};
