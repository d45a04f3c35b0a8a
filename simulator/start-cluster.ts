import { createHa, startHa } from './ha/ha.ts';
import { startJudge } from './judge/judge.ts';
import type { Scenario } from './scenario/scenario.ts';
import { type Cluster, createCluster } from './world/cluster.ts';
import { startStatistics } from './world/statistics.ts';

/**
 * Creates a simulated cluster and starts its background work: statistics collection, HA and invariant checks.
 * This work runs whenever simulated time advances.
 */
export function startCluster(scenario: Scenario, start: number): Cluster {
  const cluster = createCluster(scenario, createHa(scenario), start);
  startStatistics(cluster);
  startHa(cluster);
  if (scenario.judge) startJudge(cluster, scenario.judge);
  return cluster;
}
