import type { BalancePolicyStatus, PlanEntry, PlanStatus } from '../api/generated/balance-policy.ts';

export type JobEntry = PlanEntry & { readonly isForecast?: true };

/** A stored plan together with the later rounds that a dry run forecasts. Views show both as one. */
interface StoredJob {
  /** The migrations that the status lists, which may be fewer than `count`. */
  readonly migrations: readonly JobEntry[];
  readonly count: number;
  readonly predictedImbalance: string | undefined;
}

export function storedJob(plan: PlanStatus | undefined): StoredJob {
  const { migrations = [], migrationCount = 0, laterMigrations = [], laterPrediction } = plan ?? {};
  return {
    migrations: [...migrations, ...laterMigrations.map((entry) => ({ ...entry, isForecast: true }) as const)],
    count: migrationCount + (laterPrediction?.migrationCount ?? 0),
    predictedImbalance: laterPrediction ? laterPrediction.imbalance : plan?.predictedImbalance,
  };
}

/** Returns `status.nodes`, with the planned loads of the end of the job. */
export function nodesOfJob({ nodes = [], plan }: BalancePolicyStatus = {}) {
  const predicted = plan?.laterPrediction?.nodes ?? [];
  return nodes.map((node) => ({ ...node, ...predicted.find(({ name }) => name === node.name) }));
}
