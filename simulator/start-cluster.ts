import { createHa, startHa } from './ha/ha.ts';
import { startJudge } from './judge/judge.ts';
import type { Scenario } from './scenario/scenario.ts';
import { type Cluster, createCluster } from './world/cluster.ts';
import { startStatistics } from './world/statistics.ts';

/**
 * Creates a cluster and starts its statistics, HA and invariant checks, which run as its timeline advances.
 */
export function startCluster(scenario: Scenario, start: number): Cluster {
  const cluster = createCluster(scenario, createHa(scenario), start);
  startStatistics(cluster);
  startHa(cluster);
  if (scenario.judge) startJudge(cluster, scenario.judge);
  return cluster;
}
