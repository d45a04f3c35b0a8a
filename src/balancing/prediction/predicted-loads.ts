import type { Cluster } from '../model/cluster.ts';
import type { BalanceSettings, Imbalance, Plan, PlannedLoad } from '../model/plan.ts';

/** The cluster as it was read for the latest plan, and that plan's settings. */
export interface PresentInput {
  readonly cluster: Cluster;
  readonly settings: BalanceSettings;
}

export interface PredictedLoads extends Pick<Plan, 'estimatedNodes'> {
  readonly imbalance: Imbalance;
  /** The load of each node after the migrations, by name. */
  readonly loads: ReadonlyMap<string, PlannedLoad>;
}

/** Replaces a plan's predictions, or removes them if there is no new one. */
export function withPrediction(
  { estimatedNodes: _, ...plan }: Plan,
  prediction: PredictedLoads | undefined,
): Plan {
  const involved = new Set(plan.migrations.flatMap(({ source, target }) => [source, target]));
  return {
    ...plan,
    ...(prediction?.estimatedNodes && { estimatedNodes: prediction.estimatedNodes }),
    predicted: prediction?.imbalance ?? { ...plan.imbalance, value: undefined },
    nodes: plan.nodes.map(({ planned: _planned, ...node }) => {
      const planned = involved.has(node.name) && prediction?.loads.get(node.name);
      return planned ? { ...node, planned } : node;
    }),
  };
}
