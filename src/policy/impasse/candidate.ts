import type { Cluster } from '../../balancing/model/cluster.ts';
import type { Impasse } from '../../balancing/model/impasse.ts';
import type { BalanceSettings, Plan, PlannedMigration, SkippedGuest } from '../../balancing/model/plan.ts';

/** A plan with its input. The cluster has the guests' cooldowns, and all examinations that are known. */
export interface StuckPlan {
  readonly plan: Plan;
  readonly settings: BalanceSettings;
  readonly cluster: Cluster;
}

/** What a remedy asks of the user, the easiest first: a wait or a setting, a change of guests, or undoing a choice. */
export const EFFORTS = ['Setting', 'Guests', 'Reversal'] as const;
export type RemedyEffort = (typeof EFFORTS)[number];

export interface ExplainedImpasse extends Impasse {
  /** The guests of one node that the remedy frees. If it is absent, the remedy concerns all guests. */
  readonly freed?: readonly SkippedGuest[];
  /** It defaults to `Setting`. */
  readonly effort?: RemedyEffort;
  /** Set if the remedy is worth naming only if it is decisive, or relieves a full node. */
  readonly isSideIssue?: boolean;
  /** Set if the remedy is worth naming only if it balances the cluster. */
  readonly mustCure?: boolean;
  /** Set if further permissions would free more guests of the same node. */
  readonly isPartialGrant?: boolean;
}

/** A change that might give an exhausted plan a migration. */
export interface CandidateRemedy {
  /** Returns the settings for a trial plan. */
  readonly change: (settings: BalanceSettings) => BalanceSettings;
  /** Explains the impasse by a migration of the trial plan. Returns undefined if the change did not cause that migration. */
  readonly explain: (migration: PlannedMigration) => ExplainedImpasse | undefined;
  /** The explanation if the trial plan finds the cluster balanced as it is. */
  readonly ifBalanced?: Impasse;
}
