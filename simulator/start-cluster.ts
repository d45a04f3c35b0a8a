import { createHa, startHa } from './ha/ha.ts';
import { startJudge } from './judge/judge.ts';
import { panic } from './nodes/power.ts';
import type { Scenario } from './scenario/scenario.ts';
import { type Cluster, createCluster } from './world/cluster.ts';
import { startStatistics } from './world/statistics.ts';

/**
 * Creates a simulated cluster and starts its background work: statistics collection, HA and invariant checks.
 * This work runs whenever simulated time advances.
 */
export function startCluster(scenario: Scenario, start: number): Cluster {
  const cluster = createCluster(scenario, createHa(scenario), start);
  cluster.harm.panic = (node) => panic(cluster, node);
  startStatistics(cluster);
  startHa(cluster);
  if (scenario.judge) startJudge(cluster, scenario.judge);
  return cluster;
}
