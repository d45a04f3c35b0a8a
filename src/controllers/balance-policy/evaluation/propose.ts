import type { BalancePolicySpec, PlanStatus } from '../../../api/generated/balance-policy.ts';
import type { Plan, PlannedMigration } from '../../../balancing/plan.ts';
import { whyNoLongerPossible } from '../../../balancing/recheck.ts';
import { formatTime } from '../../../lib/timestamp.ts';
import type { LivePlan } from '../../../migrations/plan/plan-migrations.ts';
import { MOST_PLANNED_COMPANIONS, withinCompanions } from '../../../migrations/record/companions.ts';
import { planId } from '../../../migrations/run/run.ts';
import type { Policy } from '../policy.ts';
import { isApproved } from '../requests.ts';
import { specDuration } from '../settings.ts';
import { specDigest } from '../spec-digest.ts';
import { type PlanFigures, planFigures } from '../status/policy-figures.ts';
import { frozenPlan, movesOf } from './approval.ts';

/** The result of an evaluation, with the one plan that may be executed. */
export interface Proposal {
  /** The state of the cluster, and the plan for it. */
  readonly found: Plan;
  /** The status fields to store, including the proposed plan if there is one. */
  readonly figures: PlanFigures;
  /** The ID of the proposed plan. */
  readonly id: string;
  readonly migrations: readonly PlannedMigration[];
  readonly approved: boolean;
  /** When the approval times out, in milliseconds since the epoch. */
  readonly expires: number;
}

/** Proposes the plan that awaits approval if it is still feasible, and otherwise the new plan. */
export function propose(policy: Policy, live: LivePlan, now: number): Proposal {
  const { spec, generation } = policy;
  const { plan, rested, settings } = live;
  // Only a fully stored plan can be approved, so migrations that do not fit are left to the next plan.
  const storable = withinCompanions(plan.migrations, MOST_PLANNED_COMPANIONS);
  const found = spec.mode === 'Approve' ? { ...plan, migrations: storable } : plan;
  const time = formatTime(now);
  const id = planId(policy.uid, generation, time, found.migrations);
  const figures = planFigures(found, id, time);
  const isDone = found.balanced === true && found.migrations.length === 0;
  const frozen = isDone ? undefined : frozenPlan(policy, now);
  const isUndecided = found.undecided !== undefined;
  const moves = frozen ? movesOf(frozen.plan) : [];
  if (frozen && (isUndecided || moves.some((move) => !whyNoLongerPossible(move, rested, settings)))) {
    return {
      found,
      figures: { ...figures, plan: withSpec(frozen.plan, spec) },
      id: frozen.plan.id,
      // Nothing migrates while too little is known of the cluster, but the next evaluation may know more.
      migrations: isUndecided ? [] : moves,
      approved: isApproved(policy, frozen.plan),
      expires: frozen.expires,
    };
  }
  return {
    found,
    figures: { ...figures, ...(figures.plan && { plan: withSpec(figures.plan, spec) }) },
    id,
    migrations: found.migrations,
    approved: false,
    expires: now + specDuration(spec.approvalTimeout, 'spec.approvalTimeout'),
  };
}

/**
 * Adds the spec digest in Approve mode, so that a pending plan survives a generation change with an
 * equivalent spec.
 */
function withSpec(plan: PlanStatus, spec: BalancePolicySpec): PlanStatus {
  return spec.mode === 'Approve' ? { ...plan, specDigest: specDigest(spec) } : plan;
}
