import { weighPrediction } from '../cslb/cslb.ts';
import { nodeUtilization } from '../diagnostics/node-assessment.ts';
import { accountMemory } from '../load/memory-account.ts';
import { estimateDemand } from '../load/saturation.ts';
import type { PlannedMigration } from '../model/plan.ts';
import { indexCluster } from '../rules/cluster-index.ts';
import { predictDuringRun } from './predicted-cluster.ts';
import type { PredictedLoads, PresentInput } from './predicted-loads.ts';

/** Scores the cluster after a plan. The guests of a saturated source count with their estimated demand. */
export function predictScores(
  migrations: readonly PlannedMigration[],
  { cluster, settings }: PresentInput,
): PredictedLoads {
  const sources = migrations.map(({ source }) => source);
  const estimate = estimateDemand(cluster, settings, sources);
  const predicted = predictDuringRun(migrations, indexCluster(estimate?.cluster ?? cluster, settings));
  const { imbalance, nodes } = weighPrediction(
    accountMemory(cluster, settings),
    accountMemory(predicted, settings),
    settings,
  );
  const loads = nodes.map(({ node, weight }) => [node.name, { weight, ...nodeUtilization(node) }] as const);
  return { imbalance, loads: new Map(loads), estimatedNodes: estimate?.nodes };
}
