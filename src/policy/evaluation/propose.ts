import type { BalancePolicySpec, PlanStatus } from '../../api/generated/balance-policy.ts';
import { whyNoLongerPossible } from '../../balancing/constraints/recheck.ts';
import type { Plan, PlannedMigration } from '../../balancing/model/plan.ts';
import { formatTime } from '../../lib/timestamp.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import { MAX_PLANNED_COMPANIONS, withinCompanionLimit } from '../../migrations/record/companions.ts';
import { planId } from '../../migrations/run/run.ts';
import type { Policy } from '../policy.ts';
import { isApproved } from '../requests.ts';
import { specDuration } from '../settings.ts';
import { specDigest } from '../spec-digest.ts';
import { type PlanStatusFields, planStatusFields } from '../status/plan-status.ts';
import { movesOf, planAwaitingApproval } from './approval.ts';

/**
 * The result of a policy evaluation. The proposed plan is the only plan that may be executed. It is either
 * the newly computed plan or an older plan that still awaits approval.
 */
export interface Proposal {
  /** The newly computed plan, whether or not it is the proposed one. */
  readonly latestPlan: Plan;
  /** The status fields to store, including the proposed plan if there is one. */
  readonly statusFields: PlanStatusFields;
  /** The ID of the proposed plan. */
  readonly id: string;
  readonly migrations: readonly PlannedMigration[];
  readonly approved: boolean;
  /** The deadline for approving the plan, in milliseconds since the epoch. */
  readonly expires: number;
}

/** If a stored plan awaits approval and is still feasible, proposes it. Otherwise proposes the new plan. */
export function propose(policy: Policy, live: LivePlan, now: number): Proposal {
  const { spec, generation } = policy;
  const { plan, clusterWithCooldowns, settings } = live;
  // A plan can be approved only if all of it fits in `status.plan`. Leave any excess migrations to the next
  // plan.
  const storable = withinCompanionLimit(plan.migrations, MAX_PLANNED_COMPANIONS);
  const latestPlan = spec.mode === 'Approve' ? { ...plan, migrations: storable } : plan;
  const time = formatTime(now);
  const id = planId(policy.uid, generation, time, latestPlan.migrations);
  const statusFields = planStatusFields(latestPlan, id, time);
  const isDone = latestPlan.balanced === true && latestPlan.migrations.length === 0;
  const pending = isDone ? undefined : planAwaitingApproval(policy, now);
  const isUndecided = latestPlan.undecided !== undefined;
  const moves = pending ? movesOf(pending.plan) : [];
  if (
    pending &&
    (isUndecided || moves.some((move) => !whyNoLongerPossible(move, clusterWithCooldowns, settings)))
  ) {
    return {
      latestPlan,
      statusFields: { ...statusFields, plan: withSpecDigest(pending.plan, spec) },
      id: pending.plan.id,
      // Start nothing while cluster data is missing. The plan stays pending for the next evaluation.
      migrations: isUndecided ? [] : moves,
      approved: isApproved(policy, pending.plan),
      expires: pending.expires,
    };
  }
  return {
    latestPlan,
    statusFields: {
      ...statusFields,
      ...(statusFields.plan && { plan: withSpecDigest(statusFields.plan, spec) }),
    },
    id,
    migrations: latestPlan.migrations,
    approved: false,
    expires: now + specDuration(spec.approvalTimeout, 'spec.approvalTimeout'),
  };
}

/**
 * In Approve mode, adds a digest of the spec to the plan. The plan then stays valid if `metadata.generation`
 * changes but the spec still means the same.
 */
function withSpecDigest(plan: PlanStatus, spec: BalancePolicySpec): PlanStatus {
  return spec.mode === 'Approve' ? { ...plan, specDigest: specDigest(spec) } : plan;
}
