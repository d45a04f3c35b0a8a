import type { Cluster } from '../../src/balancing/model/cluster.ts';
import { ALL_GOALS } from '../../src/balancing/model/goals.ts';
import type { Placement } from '../../src/balancing/model/placement.ts';
import type { BalanceSettings } from '../../src/balancing/model/plan.ts';

/** A cluster and its balancing goals, as input for any planner. */
export interface PlannerCase {
  readonly name: string;
  readonly family: string;
  readonly cluster: Cluster;
  readonly settings: BalanceSettings;
  /**
   * Whether the case was derived from a placement that is within tolerance, satisfies all rules and leaves
   * drained nodes empty. A valid sequence of migrations to that placement may still not exist.
   */
  readonly reachable: boolean;
}

export interface Size {
  readonly nodes: number;
  readonly guests: number;
}

export const TOLERANCE = 0.1;

/** Returns settings with equal weights for CPU and memory, and no migration limit. */
export function benchmarkSettings(placement: Placement, excludedVmids: readonly number[]): BalanceSettings {
  return {
    strategy: 'Optimize',
    goals: ALL_GOALS,
    tolerance: TOLERANCE,
    weights: { cpu: 50, memory: 50 },
    exclusions: { nodes: [], vmids: excludedVmids, types: [], tags: ['no-balance'], pools: [] },
    maxMigrations: 100_000,
    containers: 'Restart',
    localDisks: true,
    placement,
    minimumGain: 0,
    targetSpread: TOLERANCE,
    continues: false,
    relieveAbove: { cpu: 1, memory: 1 },
    ignoreBelow: 0,
  };
}
