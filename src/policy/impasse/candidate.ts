import type { Cluster } from '../../balancing/model/cluster.ts';
import type { Impasse } from '../../balancing/model/impasse.ts';
import type { BalanceSettings, Plan, PlannedMigration, SkippedGuest } from '../../balancing/model/plan.ts';

/** A plan with its input. The cluster has the guests' cooldowns, and all examinations that are known. */
export interface StuckPlan {
  readonly plan: Plan;
  readonly settings: BalanceSettings;
  readonly cluster: Cluster;
}

export interface ExplainedImpasse extends Impasse {
  /** The guests of one node that the remedy frees. If it is absent, the remedy concerns all guests. */
  readonly freed?: readonly SkippedGuest[];
}

/** A change that might give an exhausted plan a migration. */
export interface CandidateRemedy {
  /** Returns the settings for a trial plan. */
  readonly change: (settings: BalanceSettings) => BalanceSettings;
  /** Explains the impasse by a migration of the trial plan. Returns undefined if the change did not cause that migration. */
  readonly explain: (migration: PlannedMigration) => ExplainedImpasse | undefined;
}
